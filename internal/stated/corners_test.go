package stated

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// signs returns the corners of some outputs as words of "+" and "-", one sign for each score.
func signs(labels []string, label string, values ...[]float64) string {
	var outputs []abi.Output
	plain, bounds := Scores{}, map[string]float64{}
	for i, row := range values {
		name := strings.Repeat("y", i+1)
		outputs = append(outputs, abi.Output{Name: name, Length: len(row)})
		plain[name], bounds[name] = row, 1
	}
	list, _ := PublicCorners(outputs, plain, labels, label)
	words := make([]string, len(list))
	for i, up := range list {
		at := Moved(outputs, plain, bounds, up)
		for _, o := range outputs {
			for k, v := range at[o.Name] {
				words[i] += map[float64]string{-1: "-", 1: "+"}[v-plain[o.Name][k]]
			}
		}
	}
	return strings.Join(words, " ")
}

// TestCorners checks at which ends of their bounds the scores are decoded.
func TestCorners(t *testing.T) {
	labels := []string{"a", "b", "c", "d"}
	for _, c := range []struct {
		name   string
		scores []float64
		label  string
		want   string
	}{
		{"one score", []float64{5}, "a", "- +"},
		{"three scores", []float64{1, 2, 3}, "a", "--- +-- -+- ++- --+ +-+ -++ +++"},
		{"the largest of four", []float64{1, 9, 3, 4}, "b", "-+-- +-++"},
		{"the smallest of four", []float64{1, 9, 3, 4}, "a", "+--- -+++"},
		{"another rule", []float64{1, 9, 3, 4}, "c", ""},
		{"more scores than labels", []float64{1, 9, 3, 4, 5}, "b", ""},
		{"no label", []float64{1, 9, 3, 4}, "", ""},
	} {
		if got := signs(labels, c.label, c.scores); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
	got := signs(labels, "b", []float64{1, 9, 3, 4}, []float64{2})
	if want := "-+--- +-++- -+--+ +-+++"; got != want {
		t.Errorf("with a divisor: got %q, want %q", got, want)
	}
}

func TestCornersOfNamedScores(t *testing.T) {
	labels := []string{"none", "a", "b", "c", "d"}
	var outputs []abi.Output
	for _, name := range labels[1:] {
		outputs = append(outputs, abi.Output{Name: name, Length: 1})
	}
	bounds := map[string]float64{"a": 1, "b": 1, "c": 1, "d": 1}

	for label, c := range map[string]struct {
		plain Scores
		worst []float64
	}{
		"none": {Scores{"a": {-1}, "b": {-2}, "c": {-3}, "d": {-4}}, []float64{0, 0, -1, -2, -3}},
		"b":    {Scores{"a": {1}, "b": {2}, "c": {-3}, "d": {-4}}, []float64{0, 2, 1, -2, -3}},
	} {
		list, _ := PublicCorners(outputs, c.plain, labels, label)
		tried := slices.ContainsFunc(list, func(up Corner) bool {
			return slices.Equal(NamedScores(outputs, Moved(outputs, c.plain, bounds, up), labels), c.worst)
		})
		if !tried {
			t.Errorf("%s: no corner has the scores %v", label, c.worst)
		}

		if list, _ := PublicCorners(outputs, c.plain, labels, "a"); list != nil {
			t.Errorf("%s: there are corners for a label without the largest score", label)
		}
	}
}
