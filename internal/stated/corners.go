package stated

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// cornersScoresMax is the number of scores up to which decode is tried at every corner of the box
// that the bounds span.
const cornersScoresMax = 3

// Scores holds output vectors by name.
type Scores = map[string][]float64

// A Corner reports whether score i is at the upper end of its bound. Scores are counted through all
// outputs.
type Corner func(i int) bool

// PublicCorners returns the corners at which an answer is farthest from the plain one, and whether
// these are all that there are. With more than a few scores they are known only for a Brain that
// has one score for each label and has chosen the largest or the smallest: its score moves against
// all others. A second output of one score, such as a divisor, is tried at both ends. The scores
// may also be those of [NamedScores]. For other Brains the list is nil.
func PublicCorners(
	outputs []abi.Output, plain Scores, labels []string, label string,
) (list []Corner, all bool) {
	n := countScores(outputs)
	if n <= cornersScoresMax {
		for bits := range 1 << n {
			list = append(list, func(i int) bool { return bits>>i&1 == 1 })
		}
		return list, true
	}
	row, k := plain[outputs[0].Name], slices.Index(labels, label)
	if named := NamedScores(outputs, plain, labels); named != nil && k >= 0 &&
		named[k] == slices.Max(named) {
		own := slices.IndexFunc(outputs, func(o abi.Output) bool { return o.Name == label })
		return []Corner{func(i int) bool { return i == own }, func(i int) bool { return i != own }}, false
	}
	if len(row) != len(labels) || n > len(row)+1 || k < 0 ||
		row[k] != slices.Max(row) && row[k] != slices.Min(row) {
		return nil, false
	}
	for ends := range 2 << (n - len(row)) {
		list = append(list, func(i int) bool {
			if i == len(row) {
				return ends&2 != 0
			}
			return (i == k) == (ends&1 == 0)
		})
	}
	return list, false
}

// NamedScores returns the score of each label, if each output is one number with the name of a
// label, and otherwise nil. One label may lack an output: it is the baseline, with the score 0.
func NamedScores(outputs []abi.Output, values Scores, labels []string) []float64 {
	if len(outputs) < len(labels)-1 {
		return nil
	}

	scores := make([]float64, len(labels))
	for _, o := range outputs {
		k := slices.Index(labels, o.Name)
		if k < 0 || len(values[o.Name]) != 1 {
			return nil
		}
		scores[k] = values[o.Name][0]
	}
	return scores
}

// SealedCorners returns all corners if there are few scores. Otherwise it returns those at which
// one score moves against all others, where the share of its label has its extremes.
func SealedCorners(outputs []abi.Output) (list []Corner) {
	n := countScores(outputs)
	if n <= cornersScoresMax {
		list, _ = PublicCorners(outputs, nil, nil, "")
		return list
	}
	for k := range n {
		list = append(list, func(i int) bool { return i == k }, func(i int) bool { return i != k })
	}
	return list
}

// Moved returns the plain scores at a corner.
func Moved(outputs []abi.Output, plain Scores, bounds map[string]float64, up Corner) Scores {
	out, at := make(Scores, len(plain)), 0
	maps.Copy(out, plain) // A decoded input is exact.
	for _, o := range outputs {
		row := slices.Clone(plain[o.Name])
		for i := range row {
			if up(at + i) {
				row[i] += bounds[o.Name]
			} else {
				row[i] -= bounds[o.Name]
			}
		}
		out[o.Name], at = row, at+len(row)
	}
	return out
}

// PublicCornersMax returns the most corners that [PublicCorners] returns for some outputs.
func PublicCornersMax(outputs []abi.Output) int {
	if n := countScores(outputs); n <= cornersScoresMax {
		return 1 << n
	}
	return 4
}

func countScores(outputs []abi.Output) int {
	n := 0
	for _, o := range outputs {
		n += o.Length
	}
	return n
}
