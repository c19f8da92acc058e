package connection

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// ReadTable returns the JSON object in a file of the store, which is empty if the file is missing.
func ReadTable[V any](store base.Store, file string) (map[string]V, error) {
	table := make(map[string]V)
	b, err := store.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return table, nil
	}
	if err != nil {
		return nil, err
	}
	text, err := ingest.Text(b) // people edit it
	if err == nil {
		err = json.Unmarshal([]byte(text), &table)
	}
	if err == nil && table == nil {
		err = errors.New("it is null")
	}
	if err != nil {
		return nil, CorruptTable(file, err)
	}
	return table, nil
}

// CorruptTable returns the error for a file of pins that cannot be read.
func CorruptTable(file string, err error) error {
	return fmt.Errorf("%w: %s is corrupt: %w; rename it to pin again", base.ErrStore, file, err)
}

// UpdateTable calls update with the table in a file, and stores the table if update reports a
// change and no error. It holds c.PinsMu meanwhile.
func UpdateTable[V any](
	c *Conn, file string, update func(table map[string]V) (changed bool, err error),
) error {
	c.PinsMu.Lock()
	defer c.PinsMu.Unlock()
	table, err := ReadTable[V](c.Store, file)
	if err != nil {
		return err
	}
	if changed, err := update(table); err != nil || !changed {
		return err
	}
	return WriteIndented(c.Store, file, table)
}

// WriteIndented stores a value as JSON that people can review.
func WriteIndented(store base.Store, file string, value any) error {
	b, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return store.Write(file, append(b, '\n'))
}
