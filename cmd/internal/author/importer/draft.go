package importer

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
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

// restBytes is what a recipe needs for the node's lines and for those behind them.
const restBytes = 16 << 10

// readable refuses a model whose trees, words and categories are more than clients read.
func (c *client) readable() error {
	size := 0
	for _, l := range c.lines(len(c.slots)) {
		size += len(recipe.AppendLine(nil, l)) + 1
	}
	if size <= recipe.BytesMax-restBytes {
		return nil
	}
	p := Problem{
		fmt.Sprintf("the client's part of the model takes %d KB; the limit is %d KB", size>>10,
			(recipe.BytesMax-restBytes)>>10), "merge rare categories, for example with min_frequency of " +
			"OneHotEncoder",
	}
	switch {
	case c.walk != nil:
		p.Try = "use fewer and smaller trees; 50 with max_leaf_nodes=100 are usually as accurate"
	case c.words != nil:
		p.Try = "use a smaller vocabulary, such as TfidfVectorizer(max_features=5000)"
	}
	return p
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

func (s *search) manifest(t *table, f *fitted, w *writer) *abi.Manifest {
	m := &abi.Manifest{
		Manifest: abi.ManifestVersion, Name: s.options.Name, Version: "1.0.0", Task: abi.TaskClassify,
		Request: t.client.request(),
		Inputs: []abi.Input{{
			Name: inputVector, Packing: abi.PackSlots, Length: max(w.length, len(t.client.slots)), Bound: 1,
		}},
		Outputs: []abi.Output{{
			Name: scoreVector, Length: len(f.layers[len(f.layers)-1].arguments[0].offset),
			Bound: bound(f.limit),
		}},
		Model:  &abi.Model{File: "model.bin", Tensors: w.tensors},
		Answer: abi.Answer{Labels: s.judge.labels, Numbers: s.judge.numbers},
		IntendedUse: fmt.Sprintf("Answers what the trained model %s does. Say here what it is for.",
			s.options.Name),
	}
	if s.judge.labels == nil {
		m.Task = abi.TaskRegress
	} else if s.judge.named() && slices.ContainsFunc(m.Answer.Labels, func(l string) bool {
		return !abi.ValidName(l)
	}) {
		m.Answer.Numbers = slices.Clone(m.Answer.Labels) // names of any other kind have to be declared
		if s.judge.ending.shares() {
			m.Answer.Numbers = append(m.Answer.Numbers, "confidence")
		}
	}
	return m
}

// lines say how the client makes its vector, which has that length.
func (c *client) lines(length int) []recipe.Line {
	out := []recipe.Line{&recipe.Vector{Name: inputVector, Length: length}}
	for i, s := range c.slots {
		to := recipe.Place{Vector: inputVector, Slot: i}
		name := c.columns[s.column].name
		value := recipe.Value{Field: numbersField, Key: name}
		switch s.kind {
		case slotNumber:
			out = append(out, &recipe.Number{To: to, Shift: s.shift, Of: value, Middle: s.middle})
		case slotEmpty:
			out = append(out, &recipe.Missing{To: to, Of: value})
		case slotValue:
			out = oneOf(out, to, name, s.value, c.columns[s.column].long())
		case slotLeaf:
			if s.of == 0 {
				out = append(out, c.walk.lines(c)...)
			}
		case slotTerm:
			if s.of == 0 {
				out = append(out, c.wordsOf(s.column).lines(name, i)...)
			}
		case slotSquare:
			if c.columns[s.column].text {
				continue // words have a line for all
			}
			from := recipe.Place{Vector: inputVector, Slot: s.of}
			if last, ok := out[len(out)-1].(*recipe.Squares); ok && last.From.Slot+last.Count == s.of {
				last.Count++
				continue
			}
			out = append(out, &recipe.Squares{To: to, Count: 1, From: from})
		case slotStep:
			edge, comparison := s.edge, recipe.Above
			if s.reached {
				edge, comparison = after(edge), recipe.AtLeast
			}
			if last, ok := out[len(out)-1].(*recipe.Steps); ok && last.Of == value {
				last.Edges = append(last.Edges, edge)
				continue
			}
			out = append(out, &recipe.Steps{
				To: to, Of: value, Comparison: comparison, Edges: []float32{edge},
			})
		}
	}
	return out
}

// oneOf adds a category to the line for those of a field.
func oneOf(out []recipe.Line, to recipe.Place, field, value string, text bool) []recipe.Line {
	switch last := out[len(out)-1].(type) {
	case *recipe.One:
		if last.Field == field {
			last.Values = append(last.Values, value)
			return out
		}
	case *recipe.Only:
		if last.Field == field {
			last.Values = append(last.Values, value)
			return out
		}
	}
	line := recipe.One{To: to, Field: field, Values: []string{value}}
	if text {
		return append(out, &recipe.Only{One: line})
	}
	return append(out, &line)
}

// clamps let a number outside of its column's range count as the nearer end, if that was asked for.
func (c *client) clamps() (out []recipe.Line) {
	for _, col := range c.columns {
		if c.outside == OutsideClamp && col.values == nil && !col.text {
			out = append(out, &recipe.Clamp{
				Of: recipe.Value{Field: numbersField, Key: col.name}, Least: col.low, Most: col.high,
			})
		}
	}
	return out
}

// namedMax is how many labels have their number in an answer.
const namedMax = 16

// named reports whether an answer has the number of each label.
func (j *judge) named() bool { return len(j.labels) <= namedMax && !j.ending.alone }

// lines say how the client reads the scores.
func (j *judge) lines(f *fitted, outputs []abi.Output) []recipe.Line {
	var out []recipe.Line
	for _, o := range outputs {
		if o.Name != sumVector {
			out = append(out, &recipe.Scores{Output: o.Name, Gain: f.gain})
		}
	}
	if f.over != nil {
		out = append(out, &recipe.Over{Output: sumVector, Gain: f.over.gain, Least: f.over.least},
			&recipe.PlusNumbers{Numbers: f.over.offset})
	}
	for _, form := range j.ending.forms {
		out = append(out, &recipe.Form{Form: form})
	}
	if j.labels == nil {
		return append(out, &recipe.Numbers{Names: j.numbers})
	}
	if j.named() {
		out = append(out, &recipe.Numbers{Names: j.labels})
	}
	if j.ending.least {
		out = append(out, &recipe.Form{Form: recipe.Minus})
	}
	out = append(out, &recipe.Labels{Labels: j.labels})
	if j.ending.shares() {
		out = append(out, &recipe.Confidence{})
	}
	return out
}

// shares reports whether the numbers are probabilities of the labels.
func (e ending) shares() bool {
	return len(e.forms) > 0 && !e.least && slices.Contains(
		[]string{recipe.Softmax, recipe.Sigmoid, recipe.Shares}, e.forms[len(e.forms)-1])
}

// about has the range of each number, for the author to correct and to add units to. Clients refuse
// what is outside, so there is none if that is clamped. Pixels have none either, nor has any of
// more than rangesMax columns: what is too large for the vector is refused in any case.
func (c *client) about(name string) *about.Section {
	text := about.Text{Title: name, Inputs: make(map[string]about.Input)}
	limited := c.outside != OutsideClamp && !c.pictures() && len(c.columns) <= rangesMax
	for _, col := range c.columns {
		if limited && col.values == nil && !col.text {
			text.Inputs[col.name] = about.Input{Range: about.Range{Min: &col.low, Max: &col.high}}
		}
	}
	return &about.Section{About: about.Version, Languages: map[string]about.Text{"en": text}}
}

// rangesMax is how many ranges there is room for in a module's texts.
const rangesMax = 500

func indented(v any) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(v); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}
