// Package listtest builds small sealed lists for tests.
package listtest

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// Build returns a list of the entries, and its secret key. Unless the options say otherwise, the
// list is edition 1 of "watch" under a new key, and has one key column with the rule exact.
func Build(tb testing.TB, o list.Options, entries ...list.Entry) (*list.File, *list.SecretKey) {
	tb.Helper()
	o.Name, o.Edition = cmp.Or(o.Name, "watch"), cmp.Or(o.Edition, 1)
	if o.Key == nil {
		o.Key = list.NewSecretKey()
	}
	if o.Keys == nil {
		o.Keys = []list.Column{{Name: "key", Rule: list.Exact}}
	}
	path := filepath.Join(tb.TempDir(), o.Name+list.FileExtension)
	_, err := list.Build(tb.Context(), path, func(yield func(list.Entry, error) bool) {
		for _, e := range entries {
			if !yield(e, nil) {
				return
			}
		}
	}, o)
	if err != nil {
		tb.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	f, err := list.OpenFile(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		tb.Fatal(err)
	}
	return f, o.Key
}
