package auditfiles

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

// WriteExcerpt creates a directory with the rows and the scores of an excerpt, which [Open] can
// read.
func WriteExcerpt(dir string, e *audit.Excerpt) error {
	rows, scores, encodeErr := e.Files()
	mkdirErr := os.Mkdir(dir, 0o700)
	if err := cmp.Or(encodeErr, mkdirErr); err != nil {
		return err
	}

	return errors.Join(
		userfile.Create(filepath.Join(dir, "rows.jsonl"), rows, 0o600),
		userfile.Create(filepath.Join(dir, "scores.jsonl"), scores, 0o600),
	)
}
