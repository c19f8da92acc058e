package screening

import (
	"bytes"
	"context"
	"fmt"
	"os"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// IsRecordFile reports whether data is one file of a record of screenings.
func IsRecordFile(data []byte) bool {
	return bytes.HasPrefix(data, []byte(`{"format":"cerberus screening `))
}

// VerifyRecord repeats the screenings that a directory records. Unless author is nil, it must have
// signed every list.
func VerifyRecord(
	ctx context.Context, dir string, author *abi.Address,
) ([]*client.Screening, error) {
	all, err := client.VerifyScreenings(ctx, os.DirFS(dir))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", display.Plain(dir), err)
	}

	for _, s := range all {
		if author != nil && s.Author != *author {
			return nil, fmt.Errorf("%w: list %s is signed by %s, not by %s",
				client.ErrVerification, s.Name, s.Author, *author)
		}
	}
	return all, nil
}
