package network

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// describe returns the plain description of a network's scores. Its weights have so many bits.
func (s *search) describe(f *fitted, bits int) draft.Scores {
	scores := f.decoding()
	scores.Kind = s.kind(s.Table.Client)
	scores.WeightBits = bits
	scores.Degrees = f.degrees
	return scores
}

// decoding returns the part of [search.describe] that a client needs to recover the scores.
func (f *fitted) decoding() draft.Scores {
	scores := draft.Scores{Gain: f.gain}
	if f.over != nil {
		scores.Divisor = &draft.Divisor{Gain: f.over.gain, Least: f.over.least, Offset: f.over.offset}
	}
	return scores
}

// kind describes the model in a few words.
func (s *search) kind(c *inputs.Client) string {
	if s.network == nil {
		return draft.KindTrees
	}
	if len(c.Words) == c.Asked() && len(s.network.layers) == 1 {
		return "counted words"
	}
	if len(c.Words) > 0 {
		return s.layers() + ", with counted words"
	}

	return s.layers()
}

// layers summarises the network's hidden layers for the report.
func (s *search) layers() string {
	curves := 0
	products := 0
	for _, l := range s.network.layers {
		curves += num.Bit(l.Kind == graph.StepCurve)
		products += num.Bit(l.Kind == graph.StepProduct)
	}

	switch {
	case curves+products == 0:
		return "linear"
	case products > 0:
		return fmt.Sprintf("%d layers with curves, %d with products", curves, products)
	case curves == 1:
		return "one layer with curves"
	}

	return fmt.Sprintf("%d layers with curves", curves)
}

// describeSeal adds the facts about a network to the description of its seal.
func (s *search) describeSeal(d *draft.Draft, f *fitted) {
	r := d.Report.Sealed
	c := s.Table.Client
	r.Linear = len(f.layers) == 1
	if largest := num.MaxAbs(s.atCorners.Values); largest > 0 && num.Finite(largest) {
		scores, _ := f.answers(s.corners)
		num.AddScaled(scores.Values, -1, s.atCorners.Values)
		r.Corners = num.MaxAbs(scores.Values) / largest
	}

	if f.errors != nil {
		o := d.Manifest.Outputs
		r.Error = r.Rounding + f.gain*float64(o[0].Bound)/1e6*float64(
			slices.MaxFunc(o, func(a, b abi.Output) int { return a.ErrorPPM - b.ErrorPPM }).ErrorPPM)
		r.Public = append(r.Public, "each column's rough mean and deviation, and each category's share",
			"each score's error, which follows the size of its weights")
	}

	units := 0
	weights := 0
	var widths []string
	for i, l := range f.layers {
		if n := len(l.arguments[0].Offset); i < len(f.layers)-1 {
			units, widths = units+n, append(widths, strconv.Itoa(n))
		}
		for _, p := range l.arguments[0].Parts {
			weights += len(p.Weights)
		}
	}

	switch {
	case r.Linear:
		r.Public, r.CopyAnswers = append(r.Public, "that the model is linear"), len(c.Slots)+1
	case s.network == nil:
		r.Public = append(r.Public, fmt.Sprintf("%d leaves, each on at most %d columns", units,
			max(len(f.layers[0].series)-1, f.layers[0].table.Rows+1)))
		r.CopyAnswers = report.Roughly(units)
	default:
		r.Public = append(r.Public, "layers of "+strings.Join(widths, ", ")+" units, and their degrees")
		r.CopyAnswers = report.Roughly(weights / len(f.layers[len(f.layers)-1].arguments[0].Offset))
	}

	if s.network == nil || s.Judge.Ending.Bias != nil {
		r.Public = append(r.Public, "the offsets of the scores")
	}

	r.Public = append(r.Public, "the size of the weights as powers of two")
}

// costs lists the layers of a network. It returns nil for a single layer or parallel branches.
func (f *fitted) costs() []spec.Layer {
	for i, l := range f.layers {
		if len(f.layers) < 2 || i > 0 && !l.follows(f.layers[i-1].out) {
			return nil
		}
	}

	out := make([]spec.Layer, len(f.layers))
	level := 0
	for i, l := range slices.Backward(f.layers) {
		level += l.depth() + 1
		shape := l.arguments[0].Shape
		if len(shape) == 0 {
			shape = []int{len(l.arguments[0].Offset)}
		}
		makes := strings.ReplaceAll(fmt.Sprint(shape), " ", "x")
		out[i] = spec.Layer{Makes: strings.Trim(makes, "[]"), Level: level}
	}

	return out
}

func (f *fittedLayer) follows(atom string) bool {
	return slices.ContainsFunc(f.arguments, func(a num.Affine) bool {
		return slices.ContainsFunc(a.Parts, func(p num.Matrix) bool { return p.Atom == atom })
	})
}
