package webui

import (
	"maps"
	"math"
	"testing"
)

func TestHistogram(t *testing.T) {
	for _, test := range []struct {
		name          string
		scores        []float64
		probabilities bool
		// want has the counts of the bars that are not empty.
		want map[int]int
	}{
		{"noisy ends", []float64{-0.001, 0, 0.52, 1, 1.001}, true, map[int]int{0: 2, 10: 1, 19: 2}},
		{"an outlier", []float64{-5, -5, -5, -4, 95}, false, map[int]int{0: 4, 19: 1}},
		{"huge", []float64{-math.MaxFloat64, 1e307, 1e307, 1e307, math.MaxFloat64}, false, map[int]int{0: 1, 10: 3, 19: 1}},
		{"equal", []float64{3, 3, 3, 3, 3}, false, nil},
		{"few", []float64{1, 2}, false, nil},
	} {
		got := make(map[int]int)
		if h := newHistogram("score", test.scores, test.probabilities); h != nil {
			for i, bar := range h.Bars {
				if bar.Height > 0 {
					got[i] = bar.Count
				}
			}
		}
		if !maps.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", test.name, got, test.want)
		}
	}
}
