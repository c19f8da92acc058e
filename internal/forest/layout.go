package forest

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strconv"
)

const (
	// inputsMax and inputCiphertextsMax bound the inputs of a Plan, and the ciphertexts of each.
	inputsMax, inputCiphertextsMax = 16, 128
	digitsMin                      = 4
	// A numeral has a radix of at most radixMax, except for that of a row with digitsMin digits, and
	// of a block with that many.
	radixMax, rowRadixMax, blockRadixMax = 16, 32, 8
)

// ErrLayout is returned for a shape whose keys do not fit into the inputs of a Plan.
var ErrLayout = errors.New("the forest's columns do not fit")

// A Numeral writes keys with a fixed number of digits, the most significant first.
type Numeral struct {
	// Digits is a power of two.
	Digits, Radix int
}

// numeralFor returns the numeral for keys of that width that has the fewest digits, and then the
// smallest radix. The radix is at most first with [digitsMin] digits, and at most later with more.
func numeralFor(width, first, later int) Numeral {
	for digits, limit := digitsMin, first; ; digits, limit = 2*digits, later {
		for radix := 2; radix <= limit; radix++ {
			largest := Column{Bits: width}.KeyMax()
			for range digits {
				largest /= uint64(radix)
			}
			if largest == 0 {
				return Numeral{digits, radix}
			}
		}
	}
}

// Digit returns digit d of a key.
func (n Numeral) Digit(key uint64, d int) int {
	var digit uint64
	for range n.Digits - d {
		key, digit = divide(key, uint64(n.Radix))
	}
	return int(digit)
}

// divide multiplies by a reciprocal, because the time of a division would depend on the key.
func divide(key, radix uint64) (quotient, remainder uint64) {
	quotient, _ = bits.Mul64(key, math.MaxUint64/radix) // at most 1 too small
	remainder = key - quotient*radix
	_, below := bits.Sub64(remainder, radix, 0)
	return quotient + 1 - below, remainder - (1-below)*radix
}

// Levels returns the levels that a comparison takes: one to select the digits, and one for each
// round in which neighbouring results are combined.
func (n Numeral) Levels() int { return bits.Len(uint(n.Digits)) }

// An Input is a named vector of whole ciphertexts.
type Input struct {
	Name        string
	Ciphertexts int
	// Levels is the number of levels that the comparisons of its digits take.
	Levels int
}

// A Layout places the digits of keys into the slots of a Plan's inputs.
type Layout interface {
	Inputs() []Input
	// Spread returns the slots of all inputs, one after the other, for the keys of some rows. Its
	// memory accesses do not depend on the keys.
	Spread(rows [][]uint64) []float64
}

// share distributes spare lanes among the columns in proportion to 4^Weight, by the method of the
// highest averages. lanes has the number that each column has already.
func (s *Shape) share(lanes []int, spare int) {
	for range spare {
		best := 0
		for i, c := range s.Columns {
			if lanes[best]<<(2*c.Weight) > lanes[i]<<(2*s.Columns[best].Weight) {
				best = i
			}
		}
		lanes[best]++
	}
}

// A RowLayout is the layout of the Plan for one row. It has a ciphertext for each digit. Slot i
// belongs to lane i mod P, where P is the number of lanes, and is 1 if the digit of that lane's
// column equals i/P mod Radix. All slots of a missing value are 0.
type RowLayout struct {
	Numeral
	// Columns has the column of each lane.
	Columns []int
	slots   int
}

// RowNumeral returns the numeral of [Shape.RowLayout], for at least two slots in each lane.
func (s *Shape) RowNumeral(slots int) Numeral {
	runs, width := slots/s.Lanes, 0
	for _, c := range s.Columns {
		width = max(width, c.Bits)
	}
	n := numeralFor(width, min(runs, rowRadixMax), min(runs, radixMax))
	n.Radix = 1 << bits.Len(uint(n.Radix-1))
	return n
}

// RowLayout returns the layout of one row in ciphertexts with that many slots.
func (s *Shape) RowLayout(slots int) (*RowLayout, error) {
	lanes, spare := make([]int, len(s.Columns)), s.Lanes
	for i, c := range s.Columns {
		lanes[i], spare = c.Lanes, spare-c.Lanes
	}
	if spare < 0 || slots/s.Lanes < 2 {
		return nil, fmt.Errorf("%w into %d lanes of %d slots", ErrLayout, s.Lanes, slots)
	}
	l := &RowLayout{Numeral: s.RowNumeral(slots), slots: slots}
	s.share(lanes, spare)

	// A column's lanes are evenly spaced: lane k of n lies at (2k+1)/2n of the whole.
	type lane struct{ column, k int }
	var all []lane
	for column, n := range lanes {
		for k := range n {
			all = append(all, lane{column, k})
		}
	}
	slices.SortStableFunc(all, func(a, b lane) int {
		return cmp.Compare((2*a.k+1)*lanes[b.column], (2*b.k+1)*lanes[a.column])
	})
	for _, a := range all {
		l.Columns = append(l.Columns, a.column)
	}
	return l, nil
}

// Inputs implements [Layout].
func (l *RowLayout) Inputs() []Input { return []Input{{inputName(0), l.Digits, l.Levels()}} }

// Spread implements [Layout] for exactly one row.
func (l *RowLayout) Spread(rows [][]uint64) []float64 {
	out := make([]float64, l.Digits*l.slots)
	for lane, column := range l.Columns {
		key := rows[0][column]
		for d := range l.Digits {
			digit := l.Digit(key, d)
			for run := range l.slots / len(l.Columns) {
				out[d*l.slots+run*len(l.Columns)+lane] = bit(run%l.Radix == digit) * bit(key != 0)
			}
		}
	}
	return out
}

// A BlockLayout is the layout of the Plan for a block. A ciphertext is divided into lanes of Rows
// slots, and a lane holds one column of all rows.
type BlockLayout struct {
	Rows int
	// Groups are ordered by descending number of digits.
	Groups []Group
	inputs []Input
}

// A Group is a set of columns that share ciphertexts. Ciphertext d*(Radix-1) + v of the group is 1
// where digit d is above v.
type Group struct {
	Numeral
	// Columns has the column of each lane. A column can have several lanes, also in several groups.
	Columns []int
}

// Ciphertexts returns the number of the group's ciphertexts.
func (g Group) Ciphertexts() int { return g.Digits * (g.Radix - 1) }

// BlockLayout returns the layout of a block in ciphertexts with that many slots. The lanes of a
// group are compared together, so columns with similar numbers of thresholds share a group.
func (s *Shape) BlockLayout(slots int) (*BlockLayout, error) {
	size := slots / s.Rows
	if size < 2 {
		return nil, fmt.Errorf("%w: %d slots are too few for blocks of %d rows", ErrLayout, slots, s.Rows)
	}
	lanes := slices.Repeat([]int{1}, len(s.Columns))
	s.share(lanes, -len(s.Columns)&(size-1))
	var order []int
	for column, n := range lanes {
		order = append(order, slices.Repeat([]int{column}, n)...)
	}
	numeral := func(column int) Numeral {
		return numeralFor(s.Columns[column].Bits, blockRadixMax, radixMax)
	}
	slices.SortStableFunc(order, func(a, b int) int {
		x, y := s.Columns[a], s.Columns[b]
		return cmp.Or(numeral(b).Digits-numeral(a).Digits,
			lanes[a]<<(2*y.Weight)-lanes[b]<<(2*x.Weight), y.Bits-x.Bits)
	})
	l := &BlockLayout{Rows: s.Rows}
	for columns := range slices.Chunk(order, size) {
		widest := slices.MaxFunc(columns, func(a, b int) int {
			return s.Columns[a].Bits - s.Columns[b].Bits
		})
		g := Group{numeral(widest), columns}
		l.Groups = append(l.Groups, g)
		for range g.Ciphertexts() {
			n := len(l.inputs)
			if n == 0 || l.inputs[n-1].Levels != g.Levels() ||
				l.inputs[n-1].Ciphertexts == inputCiphertextsMax {
				l.inputs, n = append(l.inputs, Input{Name: inputName(n), Levels: g.Levels()}), n+1
			}
			l.inputs[n-1].Ciphertexts++
		}
	}
	if len(l.inputs) > inputsMax {
		return nil, fmt.Errorf("%w into %d inputs of %d ciphertexts", ErrLayout, inputsMax,
			inputCiphertextsMax)
	}
	return l, nil
}

// Inputs implements [Layout].
func (l *BlockLayout) Inputs() []Input { return l.inputs }

// Spread implements [Layout] for at most l.Rows rows. The other rows have only missing values.
func (l *BlockLayout) Spread(rows [][]uint64) (out []float64) {
	for _, g := range l.Groups {
		slots := len(g.Columns) * l.Rows
		own := make([]float64, g.Ciphertexts()*slots)
		for lane, column := range g.Columns {
			for r, keys := range rows {
				for d := range g.Digits {
					digit := g.Digit(keys[column], d)
					for v := range g.Radix - 1 {
						own[(d*(g.Radix-1)+v)*slots+lane*l.Rows+r] = bit(digit > v)
					}
				}
			}
		}
		out = append(out, own...)
	}
	return out
}

func inputName(i int) string { return "digits" + strconv.Itoa(i+1) }

func bit(b bool) float64 {
	var i int
	if b {
		i = 1
	}
	return float64(i)
}
