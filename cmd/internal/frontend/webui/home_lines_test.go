package webui

import (
	"strings"
	"testing"
)

func TestGeneratedSummariesAreShortened(t *testing.T) {
	all, err := readWords()
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{words: all}

	const imported = "Gives the answers of the trained model risk"
	for _, c := range []struct{ summary, want string }{
		{imported + ".", "A trained model."},
		{imported + ", from age, net_income.", "A trained model that reads age, net income."},
		{imported + ", from a, b, c, d and more.", "A trained model that reads a, b, c and more."},
		{
			"Gives the answers of a linear regression from the study heart@cec895be968a37a9.",
			"A regression from the study heart.",
		},
		{"Who falls ill? Gives the answers of a regression.", "Who falls ill?"},
		{strings.Repeat("words, ", 50), strings.Repeat("words, ", 19) + "words…"},
	} {
		if got := shortLine(s.readable("en", c.summary)); got != c.want {
			t.Errorf("%q: got %q, want %q", c.summary, got, c.want)
		}
	}
}
