package client

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
)

func TestMainReasons(t *testing.T) {
	for want, outputs := range map[string][]float64{
		"c a": {0.25, -1, 0.5, 0.001, 0}, "e d c b": {0.1, 0.2, 0.3, 0.4, 0.5}, "": {-1, 0, 0, 0, 0},
	} {
		values, bounds := make(scores), make(map[string]float64)
		for i, v := range outputs {
			values[about.ReasonOutput(i)], bounds[about.ReasonOutput(i)] = []float64{v}, 0.01
		}
		for low, factor := range map[bool]float64{false: 2, true: -2} {
			e := reasonsOf(&about.Reasons{Groups: strings.Fields("a b c d e"), Gain: 2, Low: low}, values,
				bounds)
			first := Reason{Input: "a", Effect: factor * outputs[0], Error: 0.02}
			if strings.Join(e.Main, " ") != want || !slices.Contains(e.Top(), first) {
				t.Errorf("%v, low %t: got %+v, want %q", outputs, low, e, want)
			}
		}
	}
}

func TestMainReasonsExceedFitError(t *testing.T) {
	r := &about.Reasons{Groups: []string{"a", "b"}, Gain: 2, FitError: 0.25}
	values := scores{"reason1": {0.15}, "reason2": {0.2}}
	e := reasonsOf(r, values, map[string]float64{"reason1": 0.0625, "reason2": 0.0625})
	if !slices.Equal(e.Main, []string{"b"}) || e.Reasons[0].Error != 0.375 {
		t.Errorf("got %+v", e)
	}
}

func TestOrderedReasonsIgnoreNoise(t *testing.T) {
	r := &about.Reasons{Groups: strings.Fields("a b c"), Gain: 1, Ordered: true}
	values := scores{"reason1": {0.4999}, "reason2": {0.5001}, "reason3": {0.6}}
	bounds := map[string]float64{"reason1": 0.001, "reason2": 0.001, "reason3": 0.001}

	if got := strings.Join(reasonsOf(r, values, bounds).Main, " "); got != "c a b" {
		t.Errorf("got %q, want the tied groups in their own order", got)
	}
}
