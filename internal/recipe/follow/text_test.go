package follow

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// TestSplit compares with the regular expressions that exporters write for the same tokens.
func TestSplit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	signs := []rune("aabbcdzABZ09_- .,^äéß\u6700\n")
	for _, c := range []struct {
		expression, characters string
		least, most            int
	}{
		{`[a-zA-Z0-9_]+`, "a-zA-Z0-9_", 1, 0},
		{`[a-zA-Z0-9_][a-zA-Z0-9_]+`, "a-zA-Z0-9_", 2, 0},
		{`[^ .,]+`, "^ .,", 1, 0},
		{`[^\n]`, "^\n", 1, 1},
		{`[a-zà-ÿ-]{2,3}`, "a-zà-ÿ-", 2, 3},
	} {
		for range 200 {
			text := make([]rune, random.IntN(20))
			for i := range text {
				text[i] = signs[random.IntN(len(signs))]
			}
			got := splitTokens(&recipe.Tokens{
				Case: recipe.Exact, Characters: c.characters, Least: c.least, Most: c.most,
			}, string(text))
			want := regexp.MustCompile(c.expression).FindAllString(string(text), -1)
			if !slices.Equal(got, want) {
				t.Fatalf("%s of %q: %q, not %q", c.expression, string(text), got, want)
			}
		}
	}
}

func TestPicture(t *testing.T) {
	x := make([]float64, 4)
	if err := readPicture("P2\n2 2 255\n0 51\n255 0\n", 2, 2, x); err != nil ||
		!slices.Equal(x, []float64{0, .2, 1, 0}) {
		t.Errorf("%v, %v", x, err)
	}
	for picture, want := range map[string]string{
		"P5 2 2 255 0 0 0 0": "no plain PGM file", "P2 2 3 255 0 0 0 0 0 0": "is not 2 pixels wide",
		"P2 2 2 0 0 0 0 0": "is not 2 pixels wide", "P2 2 2 9 0 0 0": "needs 4 grey values",
		"P2 2 2 9 0 0 0 10": "needs 4 grey values", "P2 2 2 9 0 0 0 -1": "needs 4 grey values",
	} {
		if err := readPicture(picture, 2, 2, x); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", picture, err)
		}
	}
}
