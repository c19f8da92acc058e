package record

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// CheckNewFile returns an error unless a file of that name can be created. It leaves none behind,
// so that a conversation without an answer has no record.
func CheckNewFile(name string) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return usage.Errorf("--record needs a new file: %w", err)
	}
	return errors.Join(file.Close(), os.Remove(name))
}

// WriteFile replaces the content of a file with the record, in the form that [Parse] reads.
func (r *Record) WriteFile(name string) error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err == nil {
		err = os.WriteFile(name, append(data, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write the record: %w", err)
	}
	return nil
}
