package ensemble

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// Feature is a value of a request that trees test: a number, a category, or the count of a term.
type Feature struct {
	Column int
	// Term is the index of a term if the column is a text.
	Term int
}

// source describes an element of a forest's input as a function of one feature.
type source struct {
	Feature
	// varies is false for a constant, and invalid is set if the element is no such function.
	varies, invalid bool
	// scaled is set if the element is the result of arithmetic.
	scaled bool
	// For a number or a count, the element is the feature times factor, plus offset. A constant has
	// only the offset.
	factor, offset float64
	// codes holds the element for each category.
	codes []float64
	// missing is the element for an empty cell, which is NaN unless the model imputes it.
	missing float64
}

// probe is a row that differs from the base row of [sources] in one feature.
type probe struct {
	Feature
	// category is the index of a category; number is a multiple of the base row's number, or a count.
	category int
	number   float64
}

// probesOf returns the base row and its variations. A number takes a power of two and its negative,
// which give a column that is only passed on a factor of exactly 1 and an offset of exactly 0.
func probesOf(c *inputs.Client) (base []inputs.Cell, list []probe) {
	const between = 0.375 // A third number shows whether the function is affine.
	base = make([]inputs.Cell, len(c.Columns))
	for i, col := range c.Columns {
		switch {
		case col.Text && col.Use == inputs.ColumnSent:
			base[i].Counts = make([]float64, len(c.WordsOf(i).Terms))
			for term := range base[i].Counts {
				list = append(list, probe{Feature: Feature{i, term}, number: 1})
			}
		case len(col.Values) > 0:
			base[i].Text = col.Values[0]
			for k := 1; k < len(col.Values) && col.Use == inputs.ColumnSent; k++ {
				list = append(list, probe{Feature: Feature{Column: i}, category: k})
			}
		case col.Use == inputs.ColumnSent:
			_, exponent := math.Frexp(max(math.Abs(col.Low), math.Abs(col.High)))
			base[i].Number = math.Ldexp(4, exponent)
			for _, times := range []float64{-1, between, math.NaN()}[:2+num.Bit(col.Empty)] {
				list = append(list, probe{Feature: Feature{Column: i}, number: times})
			}
		}
	}

	return base, list
}

// row returns the probe's row.
func (p probe) row(c *inputs.Client, base []inputs.Cell) []inputs.Cell {
	row := slices.Clone(base)
	switch col, to := &c.Columns[p.Column], &row[p.Column]; {
	case col.Text:
		to.Counts = slices.Clone(to.Counts)
		to.Counts[p.Term] = p.number
	case col.Values != nil:
		to.Text = col.Values[p.category]
	default:
		to.Number *= p.number
	}
	return row
}

// sources returns the source of each element of a tensor, by evaluating the model up to there.
func sources(
	ctx context.Context, m *onnx.Model, c *inputs.Client, tensor string,
) ([]source, error) {
	base, probes := probesOf(c)
	run := func(cells [][]inputs.Cell) (num.Grid, error) {
		values, err := m.RunContext(ctx, c.Given(cells), tensor)
		if err != nil {
			return num.Grid{}, fmt.Errorf("evaluate %s: %w", tensor, err)
		}
		return graph.GridOf(values[tensor]), nil
	}

	g, err := run([][]inputs.Cell{base, base})
	if err != nil {
		return nil, err
	}

	first := g.Row(0)
	out := make([]source, g.Cols)
	for i, v := range first {
		out[i].offset = v
	}

	for batch := range slices.Chunk(probes, max(1, split.ProbeValuesMax/(len(probes)+len(out)))) {
		cells := [][]inputs.Cell{base} // With two rows or more, a Squeeze cannot remove the batch.
		for _, p := range batch {
			cells = append(cells, p.row(c, base))
		}

		g, err = run(cells)
		if err != nil {
			return nil, err
		}

		for k, p := range batch {
			for i, v := range g.Row(k + 1) {
				s := &out[i]
				if !num.Identical(v, first[i]) || s.varies && s.Feature == p.Feature {
					s.observe(p, &c.Columns[p.Column], base[p.Column].Number, first[i], v)
				}
			}
		}
	}

	inexact := func(v float64) bool { return !num.Identical(v, float64(float32(v))) }
	for i := range out {
		s := &out[i]
		col := &c.Columns[s.Column]
		plain := s.factor == 1 && s.offset == 0 && !col.Text && !col.Formula.Rounds()
		s.scaled = s.factor != 0 && !plain || slices.ContainsFunc(s.codes, inexact)
	}

	return out, nil
}

// observe records that the element is v for a probe, and first for the base row, whose number in
// the probe's column is unit.
func (s *source) observe(p probe, col *inputs.Column, unit, first, v float64) {
	if !s.varies {
		s.Feature = p.Feature
		s.varies = true
		s.missing = first
	}
	switch {
	case s.Feature != p.Feature:
		s.invalid = true
	case col.Text:
		s.factor = v - first
	case col.Values != nil:
		if s.codes == nil {
			s.codes = slices.Repeat([]float64{first}, len(col.Values))
		}
		s.codes[p.category] = v

	case math.IsNaN(p.number):
		s.missing = v
	case p.number < 0:
		s.factor = (first - v) / (2 * unit)
		s.offset = (first + v) / 2
	default:
		want := float64(s.factor*unit*p.number) + s.offset
		s.invalid = s.invalid || !(math.Abs(v-want) <= 1e-6*(math.Abs(first)+math.Abs(s.offset)))
	}
}

// Question is a test of one feature. The answer is yes if the feature, as a float32, is above an
// odd number of the thresholds, which ascend. A category counts as its index.
type Question struct {
	Feature
	Thresholds []float32
	// Exact has the thresholds in full, if the model compares the feature as a float64.
	Exact []float64
	// Missing is the answer for an empty cell, and for the sentinels.
	Missing   bool
	Sentinels []float64
}

// Answer returns the answer for a value of the feature, which is NaN if it is missing.
func (q *Question) Answer(v float64) bool {
	if math.IsNaN(v) {
		return q.Missing
	}
	below, _ := slices.BinarySearch(q.Thresholds, float32(v))
	return below%2 == 1
}

// tolerance returns the distance from a threshold within which an element counts as equal to it.
//
// XGBoost's thresholds are values of the training data, so rows often lie exactly on one. Behind a
// scaler, the file's float32 constants would put such a row on either side.
func (s *source) tolerance(threshold float64) float64 {
	if !s.scaled {
		return 0
	}
	return num.Rounding * (math.Abs(threshold) + math.Abs(s.offset))
}

// doubtful reports whether rounding can decide a branch. The library has computed the element with
// another precision than the file records, so a number on the threshold can take either side. That
// is common: scikit-learn splits midway between two values of the training data, where a later row
// can have a third. Categories have only so many codes, which are all tested.
func (s *source) doubtful(b *onnx.Branch) bool {
	if s.codes == nil {
		return s.scaled
	}
	return s.scaled && b.Test == "<=" && slices.ContainsFunc(s.codes, func(v float64) bool {
		return math.Abs(v-b.Edge) <= s.tolerance(b.Edge)
	})
}

// holds reports whether a branch sends an element to Yes.
func (s *source) holds(f *onnx.Forest, b *onnx.Branch, v float64) bool {
	if !f.Exact {
		v = float64(float32(v))
	}
	switch {
	case slices.Contains(f.Absent, v):
		v = math.NaN()
	case b.Test != "in" && !math.IsInf(b.Edge, 0) && math.Abs(v-b.Edge) <= s.tolerance(b.Edge):
		v = b.Edge
	}
	return b.Holds(v)
}

// question translates a branch into a test of the source's feature. If inverted is set, the
// question's no leads to the branch's Yes.
func (s *source) question(
	f *onnx.Forest, b *onnx.Branch, col *inputs.Column,
) (q Question, inverted bool) {
	q.Feature = s.Feature
	switch {
	case s.codes != nil:
		inverted = s.holds(f, b, s.codes[0])
		for k, v := range s.codes {
			if yes := s.holds(f, b, v) != inverted; yes != (len(q.Thresholds)%2 == 1) {
				q.Thresholds = append(q.Thresholds, float32(k-1))
			}
		}
		return q, inverted
	case s.factor == 0:
		inverted = s.holds(f, b, s.offset)
	default:
		inverted = s.setThresholds(&q, f, b, f.Exact && !s.scaled && col.Numeric())
		// Behind other arithmetic, a sentinel would reveal the scaler's parameters.
		if s.offset == 0 && (s.factor == 1 || slices.Equal(f.Absent, []float64{0})) {
			q.Sentinels = f.Absent
		}
	}

	q.Missing = s.varies && col.Empty && !col.Text && s.holds(f, b, s.missing) != inverted
	return q, inverted
}

// setThresholds gives a question the numbers, in the column's unit, above which a branch changes
// its answer, and returns the answer below the first. wide is set if the element is the column
// itself, as a float64.
func (s *source) setThresholds(
	q *Question, f *onnx.Forest, b *onnx.Branch, wide bool,
) (first bool) {
	points := slices.Concat(b.Members, f.Absent)
	if b.Test != "in" {
		points = append(points, b.Edge)
	}

	points = slices.DeleteFunc(points, func(p float64) bool { return !num.Finite(p) })
	if len(points) == 0 {
		return b.Holds(0) // An infinite threshold separates only missing values.
	}

	slices.Sort(points)
	points = slices.Compact(points)
	up := math.Inf(1) // The element moves this way as the column grows.
	if s.factor < 0 {
		slices.Reverse(points)
		up = -up
	}

	first = b.Holds(math.Nextafter(points[0], -up))
	below := first
	for _, p := range points {
		at := b.Holds(p)
		above := b.Holds(math.Nextafter(p, up))
		if slices.Contains(f.Absent, p) {
			at = b.MissingYes
		}

		centre, width := (p-s.offset)/s.factor, s.tolerance(p)/math.Abs(s.factor)
		add := func(exact float64, rounded float32) {
			if wide {
				q.Exact, rounded = append(q.Exact, exact), num.Narrow(exact)
			}
			q.Thresholds = append(q.Thresholds, num.Writable(rounded))
		}

		if at != below {
			add(math.Nextafter(p, math.Inf(-1)), num.Before(float32(centre-width)))
		}
		if above != at {
			add(p, float32(centre+width))
		}

		below = above
	}

	slices.Sort(q.Thresholds)
	return first
}
