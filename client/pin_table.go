package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// readTable returns the JSON object in a file of the store, which is empty if the file is missing.
func readTable[V any](store Store, file string) (map[string]V, error) {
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
		return nil, corruptTable(file, err)
	}
	return table, nil
}

func corruptTable(file string, err error) error {
	return fmt.Errorf("%w: %s is corrupt: %w; rename it to pin again", ErrStore, file, err)
}

// updateTable calls update with the table in a file, and stores the table if update reports a
// change and no error. It holds c.lockMu meanwhile.
func updateTable[V any](
	c *Client, file string, update func(table map[string]V) (changed bool, err error),
) error {
	c.lockMu.Lock()
	defer c.lockMu.Unlock()
	table, err := readTable[V](c.store, file)
	if err != nil {
		return err
	}
	if changed, err := update(table); err != nil || !changed {
		return err
	}
	return writeIndented(c.store, file, table)
}

// writeIndented stores a value as JSON that people can review.
func writeIndented(store Store, file string, value any) error {
	b, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return store.Write(file, append(b, '\n'))
}
