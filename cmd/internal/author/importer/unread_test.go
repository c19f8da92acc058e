package importer_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
)

// TestUnreadPartsOfFiles has an unknown field after the model, and a second header in the table.
func TestUnreadPartsOfFiles(t *testing.T) {
	o := options(t, file(t, 2, risk()), people(t, 90, header))
	for path, rest := range map[string]string{o.Model: "\x98\x06\x01", o.Data: "\n" + header + "\n"} {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, append(content, rest...), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	r, err := importer.Import(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"unknown field 99", "rows that repeat the header are skipped: 1"} {
		if !strings.Contains(strings.Join(r.Warnings, "\n"), want) {
			t.Errorf("the warnings %q lack %q", r.Warnings, want)
		}
	}
}
