package fit_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

func TestWords(t *testing.T) {
	if err := check(t, sample.Words()); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ old, mistake, want string }{
		{"lower-full 2", "lower-full 0", "LEAST is below 1"},
		{"skip text", "skip title", "missing line: tokens title, words title or characters title"},
		{"skip text", "characters text exact\nskip text", "already has such a line"},
	} {
		b := sample.Words()
		b.Recipe = strings.Replace(b.Recipe, c.old, c.mistake, 1)
		if err := check(t, b); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q in place of %q: %v", c.mistake, c.old, err)
		}
	}
}
