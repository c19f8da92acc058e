package follow_test

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

// TestWords counts a term of two words across a stop word and a single letter.
func TestWords(t *testing.T) {
	got := bench(t, sample.Words()).Ask(`{"text": "ΟΔΟΣ: the é FILM"}`)
	confidence, _ := got.Get("confidence")
	want := 1 / (1 + math.Exp(-7/math.Sqrt(5)-.25))
	if got.Label != "film" || !near(confidence, want) {
		t.Errorf("got %s with %v, want film with %v", got.Label, confidence, want)
	}
}
