package recipe

import (
	"math"
	"math/bits"
	"slices"
)

// Key puts the key of a value into a vector, as the line forest takes it. Its line is cuts if the
// lattice has a list, and otherwise key.
type Key struct {
	To Place
	Of Value
	Lattice
}

// A Lattice is a public, ascending list of numbers, its cuts. The key of a number is 1 plus the
// count of the cuts below it. If t is a cut, then x > t exactly if the key of x is above that of t,
// for every number x. The key of a missing value is 0.
type Lattice struct {
	// Float is 32 if numbers are rounded to 32 bits before they are compared, and otherwise 64.
	Float int
	// Bits is the width of the keys.
	Bits int
	// The cuts lie at the multiples of 1/Per: from 0 on or, with Signed, on both sides of it. If Per
	// is 0, every float is a cut, and Bits equals Float.
	Per int
	// Window is the number of cuts at each multiple, 1 or [WindowWide]. They are consecutive floats,
	// beginning with the one before the multiple.
	Window int
	Signed bool
	// List, if not nil, holds all cuts, and replaces Per, Window and Signed. See [ListOf].
	List []float64
}

// ListOf returns the lattice of an ascending list of floats of that width, with the fewest bits.
func ListOf(float int, cuts []float64) Lattice {
	return Lattice{Float: float, Bits: bits.Len(uint(len(cuts) + 1)), List: cuts}
}

// WindowWide is the [Lattice.Window] that holds thresholds that were computed with rounding errors.
const WindowWide = 4

// lightZero is the magnitude up to which LightGBM treats a number as 0.
const lightZero = float64(float32(1e-35))

func (l *Key) words(c *codec) {
	if l.List != nil {
		l.listWords(c)
		return
	}
	c.keyword("key")
	l.To.words(c)
	l.Of.words(c)
	c.whole(&l.Float)
	c.whole(&l.Bits)
	if !c.more(l.Per != 0) {
		return
	}
	c.whole(&l.Per)
	c.whole(&l.Window)
	if c.more(l.Signed) {
		word := "signed"
		c.choice(&word, word)
		l.Signed = true
	}
}

func (l *Key) listWords(c *codec) {
	c.keyword("cuts")
	l.To.words(c)
	l.Of.words(c)
	c.whole(&l.Float)
	if !c.writing {
		l.Lattice = ListOf(l.Float, make([]float64, max(1, len(c.list)-c.at)))
	}
	width := 64
	if l.Float == 32 {
		width = 32
	}
	for i := range l.List {
		c.float(&l.List[i], width)
	}
}

// Valid reports whether the fields describe a lattice. Its multiples must be several floats apart,
// so that the cuts ascend.
func (l Lattice) Valid() bool {
	bitsMax := 22
	switch {
	case l.Float != 32 && l.Float != 64 || l.Per < 0:
		return false
	case l.List != nil:
		last := math.Inf(-1)
		for _, cut := range l.List {
			if !(cut > last) || cut == 0 && math.Signbit(cut) {
				return false
			}
			last = cut
		}
		return !math.IsInf(last, 0)
	case l.Per == 0:
		return l.Bits == l.Float && l.Window == 0 && !l.Signed
	case l.Float == 64:
		bitsMax = 50
	}
	return (l.Window == 1 || l.Window == WindowWide) && l.Bits >= 2 && l.Bits <= bitsMax
}

// ordinal numbers the floats of the lattice's type in ascending order. Both zeros are 0.
func (l Lattice) ordinal(v float64) int64 {
	n := int64(math.Float64bits(math.Abs(v)))
	if l.Float == 32 {
		n = int64(math.Float32bits(float32(math.Abs(v))))
	}
	if v < 0 {
		return -n
	}
	return n
}

// cut returns the ordinal of the cut whose key is i+1. Among 64-bit floats, the wide window at 0
// also has the two thresholds with which LightGBM separates zero from other numbers.
func (l Lattice) cut(i uint64) int64 {
	window := uint64(l.Window)
	multiple, at := int64(i/window), int64(i%window)
	if l.Signed {
		multiple -= int64(uint64(1) << (l.Bits - 1) / window)
	}
	if multiple == 0 && l.Float == 64 && l.Window == WindowWide {
		return [WindowWide]int64{l.ordinal(-lightZero) - 1, -1, 0, l.ordinal(lightZero)}[at]
	}
	return l.ordinal(float64(multiple)/float64(l.Per)) - 1 + at
}

// cuts returns the number of cuts. It leaves room for the keys of a missing value, and of the
// numbers above the last cut.
func (l Lattice) cuts() uint64 { return 1<<l.Bits - 2 }

// KeyOf returns the key of a number that is not NaN. Its bisection takes the same number of steps
// for all numbers.
func (l Lattice) KeyOf(v float64) uint64 {
	if l.List != nil {
		if l.Float == 32 {
			v = float64(float32(v))
		}
		return countBelow(l.List, v) + 1
	}
	n := l.ordinal(v)
	if l.Per == 0 {
		return uint64(n) + 1<<(l.Bits-1)
	}
	// The cuts of the nearest multiple and its two neighbours decide; earlier ones are below v.
	first := math.Round(v*float64(l.Per)) - 1
	if l.Signed {
		first += float64(uint64(1) << (l.Bits - 1) / uint64(l.Window))
	}
	below := uint64(max(0, min(first*float64(l.Window), float64(l.cuts()))))
	for step := 2 * uint64(l.Window); step > 0; step /= 2 {
		if next := min(below+step, l.cuts()); l.cut(next-1) < n {
			below = next
		}
	}
	return below + 1
}

// countBelow returns the number of cuts below v, without a branch that depends on v. A cut is below
// v exactly if their difference has the sign bit, because a valid list has no negative zero.
func countBelow(cuts []float64, v float64) (below uint64) {
	for n := uint64(len(cuts)) + 1; n > 1; n -= n / 2 { // The count is one of n, from below on.
		below += n / 2 * (math.Float64bits(cuts[below+n/2-1]-v) >> 63)
	}
	return below
}

// Has reports whether a float of the lattice's type is a cut.
func (l Lattice) Has(v float64) bool {
	if l.List != nil {
		_, found := slices.BinarySearch(l.List, v)
		return found
	}
	if l.Per == 0 {
		return true
	}
	below := l.KeyOf(v) - 1
	return below < l.cuts() && l.cut(below) == l.ordinal(v)
}

// keyElementBits is the number of a key's bits that an element holds.
const keyElementBits = 32

// Elements returns the number of elements that a key takes.
func (l Lattice) Elements() int { return (l.Bits + keyElementBits - 1) / keyElementBits }

// Put writes a key to its elements: 32 bits each, times 2^-32, the low bits first.
func (l Lattice) Put(to []float64, key uint64) {
	for i := range l.Elements() {
		to[i] = float64(uint32(key>>(i*keyElementBits))) / (1 << keyElementBits)
	}
}

// Forest computes one score of the trees in Count weights, for the keys in A.
type Forest struct {
	Result       string
	Weights      Weights
	Count, Score int
	A            string
	Shape        []int64
}

func (l *Forest) words(c *codec) {
	c.name(&l.Result)
	c.keyword("forest")
	c.weights(&l.Weights)
	c.whole(&l.Count)
	c.whole(&l.Score)
	c.name(&l.A)
	if !c.writing {
		l.Shape = make([]int64, max(1, len(c.list)-c.at))
	}
	for i := range l.Shape {
		v := int(l.Shape[i])
		c.whole(&v)
		l.Shape[i] = int64(v)
	}
}
