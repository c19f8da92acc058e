package main

import (
	"regexp"
	"strings"
	"testing"
)

// TestImportReportIsShortOnATerminal complements the scripts, which get the whole report in a pipe.
func TestImportReportIsShortOnATerminal(t *testing.T) {
	const wine = "../internal/author/importer/testdata/trained/wine/"

	for _, source := range [][]string{
		{wine + "model.onnx", "--data", wine + "rows.csv"},
		{tinyModels + "gpt2"},
	} {
		args := []string{"brain", "import", "--name", strings.Repeat("n", 64), "--out", t.TempDir()}
		text := expectTyped(t, t.TempDir(), exitOK, "next:  ", append(args, source...)...)

		facts, _, _ := strings.Cut(text, "next:  ") // The commands may be wider.
		if strings.Count(text, "\n") > 12 || regexp.MustCompile(`.{101}`).MatchString(facts) {
			t.Errorf("the report is too long:\n%s", text)
		}
	}
}
