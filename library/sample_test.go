package library_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/library"
)

// TestStoredFile: a file that an author has opens, whole, in every later version. The same
// texts give the same passages and vectors, but their compressed bytes may differ.
func TestStoredFile(t *testing.T) {
	const count = 12
	path := filepath.Join("testdata", "version1.library")
	built := file(t, build(t, sample(count)))
	if goldentest.Missing(path) {
		if err := os.WriteFile(path, built, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	stored, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	c := reopen(t, stored)
	if _, err := library.NewTables(c.Header, c.Open); err != nil {
		t.Error(err)
	}
	want := vectorsOf(t, c)
	if len(want) != count || !maps.Equal(vectorsOf(t, reopen(t, built)), want) {
		t.Error("the same texts give other contents: give them another version, and keep this sample")
	}
}

// vectorsOf returns the vector of each passage.
func vectorsOf(t *testing.T, c *library.Collection) map[library.Passage]string {
	t.Helper()
	found, vectors := make(map[library.Passage]string), blob(t, c, "vectors")
	for row := range slices.Chunk(blob(t, c, "texts"), c.Header.RowBytes) {
		passages, err := library.OpenRow(row)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range passages {
			found[p], vectors = string(vectors[:c.Header.Numbers]), vectors[c.Header.Numbers:]
		}
	}
	return found
}
