package study

import (
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"slices"
	"strconv"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// digits is the number of significant decimal digits that are kept of a column's largest value.
const digits = 15

// Sums returns the site's vector. It depends only on the study file and on the table. In a
// private study it must not leave the site before [Study.Protect] has added the noise.
func (t *Table) Sums() (v fr.Vector, err error) {
	s := t.study
	if s.Private() {
		return appendCounts(nil, t.tallies...), nil
	}

	v = appendCounts(make(fr.Vector, 0, s.Len()), int64(t.Rows))
	if s.countsMissing() {
		v = appendCounts(appendCounts(v, int64(t.LeftOut)), t.missing...)
	}
	for _, a := range s.Analyses {
		rows := t.using(a)
		if s.countsMissing() {
			v = appendCounts(v, int64(rows.Rows))
		}
		switch a.Kind {
		case Count:
			v = appendCounts(v, rows.counts(a.On)...)
		case Mean:
			v = rows.appendMeans(v, a)
		case Linear:
			v = s.appendMatrix(v, a, rows.crossProducts(a))
		case Logistic:
			if v, err = rows.appendLogistic(v, a); err != nil {
				return nil, fmt.Errorf("%s: %w", a, err)
			}
		}
	}
	return v, nil
}

func (s *Study) appendMatrix(v fr.Vector, a Analysis, m matrix) fr.Vector {
	if a.BySite {
		m.sweep(0)
	}
	for _, e := range s.entries(a) {
		v = append(v, encode(m[e[0]][e[1]]))
	}
	return v
}

func (t *Table) appendLogistic(v fr.Vector, a Analysis) (fr.Vector, error) {
	if t.study.Version == 1 {
		m, err := t.information(a)
		if err != nil {
			return nil, err
		}
		return t.study.appendMatrix(v, a, m), nil
	}
	if v = t.appendOutcomes(v, a); t.study.exact(a) {
		return v, nil
	}
	m, diagnostics, err := t.surrogateSums(a)
	if err != nil {
		return nil, err
	}
	for _, d := range diagnostics {
		v = append(v, encode(fromFloat(d)))
	}
	return t.study.appendMatrix(v, a, m), nil
}

func appendCounts(v fr.Vector, counts ...int64) fr.Vector {
	for _, n := range counts {
		v = append(v, *new(fr.Element).SetInt64(n))
	}
	return v
}

// integers returns a term's values as integers, and the map from those to the vector's units.
//
// The site sums exact integers, and scales and rounds only the sums. The rounding error of a single
// scaled value would be a sawtooth function of it, whose steps the study's owner could place with
// the range: the low bits of the sums would then release a cut that no check has seen.
func (t *Table) integers(v term) ([]int64, affine) {
	x, largest := t.variable(v), widthMin
	for _, value := range x {
		largest = max(largest, math.Abs(value))
	}
	exponent := 0
	for v.level == 0 && largest*math.Pow10(exponent+1) <= math.Pow10(digits) {
		exponent++
	}
	for largest*math.Pow10(exponent) > math.Pow10(digits) {
		exponent--
	}
	list, factor := make([]int64, len(x)), math.Pow10(exponent)
	for i, value := range x {
		list[i] = int64(math.Round(value * factor))
	}
	return list, t.study.scaled(v, affine{quo(fromInt(1), fromFloat(factor)), fromInt(0)})
}

// int128 is a sum in two's complement. It holds [RowsMax] products of two numbers of 15 digits.
type int128 struct{ high, low uint64 }

// addProduct adds a·b. Its conversions reinterpret two's complement.
func (s *int128) addProduct(a, b int64) {
	high, low := bits.Mul64(uint64(a), uint64(b))
	high -= uint64(a>>63&b) + uint64(b>>63&a)
	var carry uint64
	s.low, carry = bits.Add64(s.low, low, 0)
	s.high += high + carry
}

func (s *int128) float() *big.Float {
	return add(newFloat().SetMantExp(fromInt(int64(s.high)), 64), newFloat().SetUint64(s.low))
}

func (t *Table) appendMeans(v fr.Vector, a Analysis) fr.Vector {
	x, toVector := t.integers(term{column: t.study.index(a.Outcome)})
	cells := make([]struct {
		rows         int64
		sum, squares int128
	}, t.study.cells(a.On))
	for row, cell := range t.cellOf(a.On) {
		c := &cells[cell]
		c.rows++
		c.sum.addProduct(x[row], 1)
		c.squares.addProduct(x[row], x[row])
	}
	for _, c := range cells {
		m := matrix{{fromInt(c.rows), c.sum.float()}, {c.sum.float(), c.squares.float()}}
		m.transform(1, toVector)
		v = append(appendCounts(v, c.rows), encode(m[0][1]), encode(m[1][1]))
	}
	return v
}

// crossProducts returns the exact matrix of a linear regression in the vector's units.
func (t *Table) crossProducts(a Analysis) matrix {
	columns := [][]int64{slices.Repeat([]int64{1}, t.Rows)}
	var maps []affine
	for _, v := range t.study.terms(a.columns()) {
		x, toVector := t.integers(v)
		columns, maps = append(columns, x), append(maps, toVector)
	}
	m := newMatrix(len(columns))
	for i, x := range columns {
		for j, y := range columns[:i+1] {
			var sum int128
			for row := range x {
				sum.addProduct(x[row], y[row])
			}
			m.set(i, j, sum.float())
		}
	}
	for i, f := range maps {
		m.transform(i+1, f)
	}
	return m
}

// number describes an element of the vector.
type number struct {
	label string
	count bool
}

func (s *Study) numbers() (list []number) {
	if s.countsRows() {
		list = append(list, number{"rows", true})
	}
	if s.countsMissing() {
		list = append(list, number{"rows with a missing value", true})
		for _, name := range s.names() {
			list = append(list, number{"rows without " + name, true})
		}
	}
	for _, a := range s.Analyses {
		if s.countsMissing() {
			list = append(list, number{"rows in " + a.String(), true})
		}
		if a.regression() {
			list = append(list, s.regressionNumbers(a)...)
			continue
		}
		for cell := range s.cells(a.On) {
			name := s.cellName(a.On, cell)
			if list = append(list, number{"rows: " + name, true}); a.Kind == Mean {
				list = append(list, number{label: "sum of scaled " + a.Outcome + ": " + name},
					number{label: "sum of squares of scaled " + a.Outcome + ": " + name})
			}
		}
	}
	return list
}

func (s *Study) regressionNumbers(a Analysis) (list []number) {
	label := func(count bool, text string) {
		list = append(list, number{fmt.Sprintf("%s %s: %s", a.Kind, a.Outcome, text), count})
	}
	if s.Version > 1 && a.Kind == Logistic {
		label(true, "events")
		for _, t := range s.indicators(a) {
			label(true, "rows with "+s.termName(t))
			label(true, "events with "+s.termName(t))
		}
	}
	for cell := 0; s.exact(a) && cell < s.cells(a.On); cell++ {
		label(true, "rows with "+s.cellName(a.On, cell))
	}
	for i := 0; s.checked(a) && i < len(diagnosticNames()); i++ {
		label(false, diagnosticNames()[i])
	}
	names := []string{"1"}
	for _, t := range s.terms(a.columns()) {
		names = append(names, s.termName(t))
	}
	names = append(names, "own log odds")
	for _, e := range s.entries(a) {
		label(false, fmt.Sprintf("(%s) x (%s)", names[e[0]], names[e[1]]))
	}
	return list
}

// Labels returns a name for each element of the study's vectors.
func (s *Study) Labels() (labels []string) {
	for _, n := range s.numbers() {
		labels = append(labels, n.label)
	}
	return labels
}

// Format returns each element of a vector of [Study.Len] elements as a decimal number.
func (s *Study) Format(v fr.Vector) (texts []string) {
	for i, n := range s.numbers() {
		if n.count {
			texts = append(texts, v[i].Text(10))
		} else {
			texts = append(texts, strconv.FormatFloat(toFloat(decode(v[i])), 'g', 10, 64))
		}
	}
	return texts
}
