package library

import (
	"context"
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/library"
)

// ListHeader reads the header of a sealed list. It returns [ErrRefused] for an invalid one.
func (s *Shelf) ListHeader(ctx context.Context, digest abi.Digest) (*list.Header, error) {
	text, err := s.cfg.Blobs.ReadAll(ctx, digest, list.HeaderBytesMax)
	if err != nil {
		return nil, fmt.Errorf("read the header: %w", err)
	}
	h, err := list.ParseHeader(string(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return h, nil
}

// ReadyList is [Shelf.Ready] for a sealed list. It returns nil only after the node has recomputed
// the hint and the digest of every row.
func (s *Shelf) ReadyList(ctx context.Context, digest abi.Digest) error {
	if _, err := s.ListHeader(ctx, digest); err != nil {
		return err
	}
	return s.Ready(ctx, digest)
}

// describeList returns the unloaded volume of a list's header.
func (s *Shelf) describeList(text []byte) (*volume, error) {
	h, err := list.ParseHeader(string(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	read := func() (*library.Tables, error) {
		if err := s.life.Err(); err != nil {
			return nil, err
		}
		table, err := list.NewTable(h, func(b list.Blob) (io.ReaderAt, error) {
			return part{s.life, s.cfg.Blobs, library.Blob(b)}, nil
		})
		if err != nil {
			return nil, refused(err)
		}
		return &library.Tables{Fetch: table}, nil
	}
	return &volume{read: read, bytes: h.Shape().TableBytes()}, nil
}
