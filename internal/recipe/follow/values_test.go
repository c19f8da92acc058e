package follow_test

import (
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

func TestValues(t *testing.T) {
	b := bench(t, sample.Values())
	for request, want := range map[string]float64{
		`{"features": {"age": 50, "dose": 0}, "town": "York", "plan": "small"}`: 0,
		`{"features": {"age": 51, "dose": 9}, "town": "Bath", "plan": "small"}`: math.Ln10/8 + 0.375,
		`{"features": {"age": 51, "dose": 0}, "town": "Hull", "plan": "small"}`: 0.375,
		`{"features": {}, "plan": "large"}`:                                     math.Ln2/8 + 0.5,
	} {
		if have, _ := b.Ask(request).Get("score"); !near(have, want) {
			t.Errorf("%s: got %v, want %v", request, have, want)
		}
	}
	for request, want := range map[string]string{
		`{"features": {}, "plan": "huge"}`:             "plan is none of the 2 texts",
		`{"features": {"dose": -1}, "plan": "small"}`:  "not defined for this value of dose",
		`{"features": {"dose": -2}, "plan": "small"}`:  "not defined for this value of dose",
		`{"features": {"dose": 1e9}, "plan": "small"}`: "this value of dose is outside",
	} {
		if _, err := b.Trace([]byte(request)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", request, err, want)
		}
	}
}
