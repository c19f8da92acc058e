package fit_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe/fit"
	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

func TestCheckNetworkLines(t *testing.T) {
	for _, c := range []struct{ old, mistake, want string }{
		{"infer", "sphere v t 1 0 1\ninfer", "missing line: vector t"},
		{"infer", "sphere v v 1 0 1\ninfer", "FACTOR must be another vector"}, //nolint:dupword // wrong
		{"infer", "sphere v t 1 0 1 0 1 0 1\ninfer", "3 elements at offset 0 are out of range for v"},
		{"curve square 3 h", "curves w0 4 3 h", "the degree must be 2, 4 or 8"},
		{"curve square 3 h", "curves w0 4 2 h", "s curves w0 4 2 h"},
		{"curve square 3 h", "curves w0 6 4 h", "has 4 elements, so 6 at offset 0 are out of range"},
		{"curve square 3 h", "bound 1 h", "needs a parameter set for bootstrapping"},
		{"curve square 3 h", "diagonals w0 1 2 2 h 0 1", "so 6 at offset 0 are out of range"},
		{"curve square 3 h", "diagonals w0 1 -2 2 h 0", "so -1 at offset 0 are out of range"},
	} {
		b := sample.Hidden()
		b.Recipe = strings.Replace(b.Recipe, c.old, c.mistake, 1)
		if err := check(t, b); !errors.Is(err, fit.ErrFit) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: error %v, want %q", c.mistake, err, c.want)
		}
	}
}
