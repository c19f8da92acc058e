package client

import (
	"context"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// Precision says how far an answer can be from that of [Brain.Plain]. For a verified answer it is a
// bound that holds whatever the node did, and it does not depend on the decrypted values. After a
// rerun it is the measured difference, which like the answer is for the key holder only. For a
// sealed Brain it bounds the rounding of an answer that honest members have computed.
type Precision struct {
	// Scores is the largest difference of a score, which is an element of an output vector.
	Scores float64 `json:"scores"`
	// Numbers has the largest difference of each number of the answer, in that number's unit. It is
	// empty if they are not known and, for a public Brain, unless the label is settled.
	Numbers map[string]float64 `json:"numbers,omitempty"`
	// Label is [LabelSettled], [LabelOpen] or [LabelDiffers], and empty for an answer without a label.
	Label string `json:"label,omitempty"`
}

// The values of [Precision.Label].
const (
	// LabelSettled means that the label is that of the plain result.
	LabelSettled = "settled"
	// LabelOpen means that a node might have changed the label within the bound. [AttestRerun] rules
	// that out. For a sealed Brain it means that the rounding might have changed the label.
	LabelOpen = "open"
	// LabelDiffers means that the noise of an honest run has changed the label.
	LabelDiffers = "differs"
)

// cornersScoresMax is the number of scores up to which decode is tried at every corner of the box
// that the bounds span.
const cornersScoresMax = 3

// scores holds output vectors by name.
type scores = map[string][]float64

// evidence is the basis of a [Precision]. The zero value stands for an unchecked result.
type evidence struct {
	// bounds has the proven bound of each output; it is nil without a verified proof.
	bounds map[string]float64
	// rerun is set if this client computed the same bytes.
	rerun bool
	// rounding has the largest error of each output of a sealed Brain; it is nil for other Brains.
	rounding map[string]float64
}

// provenBounds returns the proven bound of each output.
func provenBounds(noise fhe.Noise) map[string]float64 {
	bounds := make(map[string]float64, len(noise.Outputs))
	for _, o := range noise.Outputs {
		bounds[o.Name] = o.Proven
	}
	return bounds
}

// runs returns the largest number of decode calls that precision makes for one request.
func (e evidence) runs(outputs []abi.Output) int {
	switch n := countScores(outputs); {
	case e.rerun:
		return 1
	case e.rounding != nil:
		return len(roundingCorners(outputs))
	case e.bounds == nil:
		return 0
	case n <= cornersScoresMax:
		return 1 + 1<<n
	default:
		return 1 + 4 // see corners
	}
}

func countScores(outputs []abi.Output) int {
	n := 0
	for _, o := range outputs {
		n += o.Length
	}
	return n
}

// precision returns the Precision of an answer that was decoded from values, or nil if the result
// is unchecked.
func (s *share) precision(
	ctx context.Context, enc *encoded, e evidence, values scores, answer Answer,
) *Precision {
	switch {
	case e.rerun:
		return s.measure(ctx, enc, values, answer)
	case e.rounding != nil:
		return s.rounded(ctx, enc, e.rounding, values, answer)
	case e.bounds != nil:
		return s.bound(ctx, enc, e.bounds)
	default:
		return nil
	}
}

// measure compares the result of a rerun with the plain result.
func (s *share) measure(ctx context.Context, enc *encoded, values scores, got Answer) *Precision {
	p := new(Precision)
	for name, want := range enc.plain {
		for i := range want {
			p.Scores = max(p.Scores, math.Abs(values[name][i]-want[i]))
		}
	}
	plain, err := s.decode(ctx, enc, enc.plain, nil)
	switch {
	case err != nil:
	case plain.Label != got.Label:
		p.Label = LabelDiffers
	default:
		p.settle(plain, []Answer{got})
	}
	return p
}

// bound finds how far a node can move the answer within the proven bounds. It decodes the plain
// result with each score moved to an end of its bound. That covers all other errors if decode is
// monotone in each score, as thresholds, softmax and changes of unit are.
func (s *share) bound(ctx context.Context, enc *encoded, bounds map[string]float64) *Precision {
	m, p := s.brain.manifest, new(Precision)
	for _, bound := range bounds {
		p.Scores = max(p.Scores, bound)
	}
	if len(m.Answer.Labels) > 0 {
		p.Label = LabelOpen
	}
	plain, err := s.decode(ctx, enc, enc.plain, nil)
	if err != nil {
		return p
	}
	outputs := m.OutputsFor(enc.args)
	list, all := corners(outputs, enc.plain, m.LabelsFor(enc.args), plain.Label)
	if list == nil {
		return p
	}
	answers := make([]Answer, len(list))
	for i, up := range list {
		answers[i], err = s.decode(ctx, enc, moved(outputs, enc.plain, bounds, up), nil)
		if err != nil || answers[i].Label != plain.Label {
			return p
		}
	}
	p.settle(plain, answers)
	if !all && len(p.Numbers) > 1 {
		p.Numbers = nil // the numbers of the other labels have their extremes at other corners
	}
	return p
}

// A corner reports whether score i is at the upper end of its bound. Scores are counted through all
// outputs.
type corner func(i int) bool

// corners returns the corners at which an answer is farthest from the plain one, and whether these
// are all that there are. With more than a few scores they are known only for a Brain that has one
// score for each label and has chosen the largest or the smallest: its score moves against all
// others. A second output of one score, such as a divisor, is tried at both ends. For other Brains
// the list is nil.
func corners(
	outputs []abi.Output, plain scores, labels []string, label string,
) (list []corner, all bool) {
	n := countScores(outputs)
	if n <= cornersScoresMax {
		for bits := range 1 << n {
			list = append(list, func(i int) bool { return bits>>i&1 == 1 })
		}
		return list, true
	}
	row, k := plain[outputs[0].Name], slices.Index(labels, label)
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

// moved returns the plain scores at a corner.
func moved(outputs []abi.Output, plain scores, bounds map[string]float64, up corner) scores {
	out, at := make(scores, len(outputs)), 0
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

// settle records that some answers have the label of the plain one, and how far their numbers are
// from its numbers.
func (p *Precision) settle(plain Answer, answers []Answer) {
	if plain.Label != "" {
		p.Label = LabelSettled
	}
	numbers := make(map[string]float64, len(plain.Numbers))
	for _, n := range plain.Numbers {
		for _, a := range answers {
			v, ok := a.Get(n.Name)
			if !ok || math.IsInf(v-n.Value, 0) {
				return
			}
			numbers[n.Name] = max(numbers[n.Name], math.Abs(v-n.Value))
		}
	}
	p.Numbers = numbers
}
