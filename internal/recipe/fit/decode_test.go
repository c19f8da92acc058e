package fit_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe/fit"
	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

// TestDecodeSteps checks lines that replace the softmax of three scores.
func TestDecodeSteps(t *testing.T) {
	for lines, want := range map[string]string{
		"apply 2 interpolate 0 0 0 1\nvotes 3\naverage 3\nties 0": "",

		"apply 3 exp":                 "numbered from 0 to 2",
		"apply -1 exp":                "numbered from 0 to 2",
		"apply 0 exp 1":               "exp takes 0 numbers, but the line has 1",
		"apply 0 affine 1":            "affine takes 2 numbers, but the line has 1",
		"apply 0 power":               "power takes 1 numbers, but the line has 0",
		"apply 0 interpolate":         "pairs of x and y",
		"apply 0 interpolate 1 2 3":   "pairs of x and y",
		"apply 0 interpolate 1 2 0 3": "in ascending order",
		"form softmax\napply 0 abs":   "scores that are probabilities",
		"average 0":                   "groups of 0",
		"average 2":                   "3 scores cannot be divided into groups of 2",
		"average 1":                   "there are 2 scores, but the line has 3",
		"votes 2":                     "3 scores are not one for each pair of 2 classes",
		"votes -2":                    "each pair of -2 classes",
		"ties -1":                     "the tolerance is negative",
	} {
		b := sample.Affine()
		b.Recipe = strings.Replace(b.Recipe, "form softmax", lines, 1)
		err := check(t, b)
		if want == "" && err != nil ||
			want != "" && (!errors.Is(err, fit.ErrFit) || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %v, want %q", lines, err, want)
		}
	}
}
