package quotes

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// OpenModel is the function [OpenModel] for the sample's quotes.
func (s *Sample) OpenModel(ctx context.Context, c *client.Client) (*client.CommittedModel, error) {
	q, err := Read(s.Files[0])
	if err != nil {
		return nil, err
	}
	return OpenModel(ctx, c, s.Files[0], q)
}

// Requests verifies each quote, so that no row is disclosed in vain, and returns their requests.
func (s *Sample) Requests(ctx context.Context, m *client.CommittedModel) ([][]byte, error) {
	requests := make([][]byte, len(s.Files))
	for i, file := range s.Files {
		q, err := Read(file)
		if err != nil {
			return nil, err
		}
		if _, err := m.VerifyQuote(ctx, q); err != nil {
			return nil, fmt.Errorf("%s: %w", display.Plain(file), err)
		}
		requests[i] = q.Request
	}
	return requests, nil
}

// WriteExcerpt creates a record that has only the sample's quotes, named by their rows.
func (s *Sample) WriteExcerpt(dir string, m *client.CommittedModel) error {
	if err := os.Mkdir(dir, dirMode); err != nil {
		return err
	}

	for i, file := range s.Files {
		data, err := userfile.Read(file, int64(quote.BytesMax))
		if err != nil {
			return err
		}

		name := fmt.Sprintf("row-%d%s", s.Rows[i], extension)
		if err := userfile.Create(filepath.Join(dir, name), data, fileMode); err != nil {
			return err
		}
	}
	return storeModule(dir, m.Module(), m.ModuleFile())
}
