package importer

import (
	"errors"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// draft makes all files of the Brain.
func (s *search) draft(t *table, f *fitted, c choice) (*draft, error) {
	if err := t.client.readable(); err != nil {
		return nil, err
	}
	f, c.bits = s.narrow(f)
	s.options.Progress("looking for a parameter set")
	d, compiled, costs, err := s.price(t, f, c)
	if err != nil {
		return nil, err
	}
	costs.Layers = f.costs()
	if s.options.Price != nil {
		if err := s.options.Price(compiled, &costs); err != nil {
			return nil, err
		}
	}
	d.report = s.report(t, f, c, costs)
	return d, nil
}

// price finds the cheapest way to write the network.
func (s *search) price(t *table, f *fitted, c choice) (*draft, *fhe.Compiled, Costs, error) {
	levels := 1
	if s.network != nil {
		levels = s.levels(c.degrees)
	}
	var (
		plain *draft
		lone  *fhe.Compiled
		less  Costs
		err   error
	)
	outputs := len(f.layers[0].arguments[0].offset)
	if len(f.layers) == 1 && outputs < abi.OutputsMax {
		w := &writer{}
		w.dots(f)
		plain = s.files(t, f, w, true)
		if lone, less, err = s.deployDots(plain, w.fracMax); f.over != nil {
			return plain, lone, less, err
		}
		if err != nil {
			plain = nil
		}
	}
	d, compiled, costs, err := s.matrices(t, f, c, levels)
	if plain != nil && (err != nil || less.total() < costs.total()) {
		return plain, lone, less, nil //nolint:nilerr // the other way works
	}
	return d, compiled, costs, err
}

// matrices writes the network for the slots of the first parameter set in which it has room.
func (s *search) matrices(
	t *table, f *fitted, c choice, levels int,
) (*draft, *fhe.Compiled, Costs, error) {
	for _, name := range s.sets(levels) {
		params, err := fhe.ParamsByName(name)
		if err != nil {
			return nil, nil, Costs{}, err
		}
		w := &writer{}
		w.bits = c.bits
		if err := w.network(f, params.Slots()); errors.Is(err, errRoom) {
			s.tried = append(s.tried, Tried{Params: name, Why: err.Error()})
			continue
		} else if err != nil {
			return nil, nil, Costs{}, err
		}
		d := s.files(t, f, w, false)
		compiled, costs, err := s.deploy(d, levels)
		return d, compiled, costs, err
	}
	return nil, nil, Costs{}, Problem{
		What: "a layer has more values than any parameter set has slots",
		Try:  "use smaller images, fewer channels or a larger stride",
	}
}

// files makes the recipe and the manifest. With dots each score is an output by itself.
func (s *search) files(t *table, f *fitted, w *writer, dots bool) *draft {
	d := &draft{
		manifest: s.manifest(t, f, w), about: t.client.about(s.options.Name), model: w.blob.Bytes(),
	}
	m := d.manifest
	if dots {
		m.Inputs[0].Packing = abi.PackCoeffs
		o := m.Outputs[0]
		m.Outputs = nil
		for i := range o.Length {
			m.Outputs = append(m.Outputs, abi.Output{
				Name: scoreName(i, o.Length), Length: 1, Bound: o.Bound,
			})
		}
		if f.over != nil {
			m.Outputs = append(m.Outputs, abi.Output{Name: sumVector, Length: 1, Bound: scoreSize})
		}
	}
	d.recipe = &recipe.Recipe{
		Encode: append(t.client.lines(m.Inputs[0].Length), t.client.clamps()...), Infer: w.lines,
		Decode: s.judge.lines(f, m.Outputs),
	}
	return d
}

const (
	// near is how much a score may change by rounding weights, as a share of the largest.
	near = 0x1p-10
	// fewWeights are so few that rounding them would save nothing.
	fewWeights = 1 << 14
)

// narrow rounds the weights to as few bits as change nothing.
func (s *search) narrow(full *fitted) (*fitted, int) {
	weights := 0
	for _, l := range full.layers {
		for _, a := range l.arguments {
			for _, p := range a.parts {
				weights += len(p.weights)
			}
		}
	}
	if weights <= fewWeights {
		return full.round(offsetBits), offsetBits
	}
	rows := slices.Concat(s.parts.fit, s.parts.choose)
	x := s.x.some(rows)
	want, _ := full.answers(x)
	before := s.judge.compare(want, rows)
	for _, bits := range []int{8, 16} {
		f := full.round(bits)
		have, _ := f.answers(x)
		off := 0.0
		for i, v := range have.v {
			off = max(off, math.Abs(v-want.v[i]))
		}
		after := s.judge.compare(have, rows)
		if off <= near*f.limit*f.gain && after.Share >= before.Share {
			return f, bits
		}
	}
	return full.round(offsetBits), offsetBits
}

// round returns the network with weights as they are when they are integers of so many bits.
func (f *fitted) round(bits int) *fitted {
	out := &fitted{gain: f.gain, limit: f.limit, over: f.over}
	if f.over != nil {
		o := *f.over
		o.weights = rounded(o.weights, offsetBits)
		out.over = &o
	}
	for _, l := range f.layers {
		l.series = rounded(l.series, offsetBits)
		l.arguments = slices.Clone(l.arguments)
		for i, a := range l.arguments {
			a.offset, a.parts = rounded(a.offset, offsetBits), slices.Clone(a.parts)
			for k, p := range a.parts {
				a.parts[k].weights = rounded(p.weights, bits)
			}
			l.arguments[i] = a
		}
		out.layers = append(out.layers, l)
	}
	return out
}
