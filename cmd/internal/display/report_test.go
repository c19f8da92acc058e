package display_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

func TestRows(t *testing.T) {
	t.Parallel()
	const first, next = "  label       ", "              "
	full := strings.Repeat("é", 86)
	for text, want := range map[string][]string{
		full:                 {first + full},
		full + " a  b":       {first + full, next + "a  b"},
		"a " + full + "word": {first + "a", next + full, next + "word"},
		"two\nlines":         {first + "two\uFFFDlines"},
	} {
		if got := (display.Line{Label: "label", Text: text}).Rows(); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestPublishCommandQuotes(t *testing.T) {
	t.Parallel()
	const want = "cerberus seal publish 'out/my model.wasm'"
	if got := display.PublishCommand("out/my model.wasm", true); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
