package arrange

import "github.com/cerberus-host/cerberus/internal/forest"

// A Probe tests whether a key is above a threshold or, with atMost, whether it is not. A merged
// probe has several thresholds that differ only in the last digit, and tests whether the key is
// above an odd number of them. All are false for a missing value, whose digits are all zeros.
type Probe struct {
	// Threshold is the lowest threshold.
	Threshold uint64
	column    int32
	// flipped has a bit for each value of the last digit that is above an odd number of the further
	// thresholds, and even is set if the probe has an even number of thresholds in all.
	flipped            uint32
	used, atMost, even bool
}

// Selects reports whether the value v of a key's digit equals the threshold's digit or, unless
// equal is set, whether it makes the probe true when all higher digits are equal.
func (p Probe) Selects(v, digit int, last, equal bool) bool {
	switch {
	case !p.used:
		return false
	case equal:
		return v == digit
	case p.atMost:
		return v < digit || v == digit && last
	case last:
		return v > digit && p.flipped>>v&1 == 0
	}
	return v > digit && !p.even
}

// A Leaf is a path of a tree. The number of its conditions that fail is Offset plus the sum of the
// terms.
type Leaf struct {
	Values []int64
	Offset int64
	Terms  []Term
}

// A Term is a probe times 1 or -1. The probe is Distance slots after its leaf.
type Term struct {
	probe    Probe
	Sign     int8
	Distance int
}

// newLeaf expresses the conditions of a path by probes. Membership of a set is the alternating sum
// of "above" over its thresholds. Above 0 means present, and "present minus above t" is "at most
// t", so the direction of missing values costs no probe.
//
// Thresholds with the same quotient by radix share a probe, so a radix of 1 merges none.
func newLeaf(shape *forest.Shape, path forest.Path, radix uint64) Leaf {
	l := Leaf{Values: path.Values}
	for _, c := range path.Conditions {
		set, sign := c.Set, int8(1)
		if !c.Outside {
			l.Offset, sign = l.Offset+1, -1
		}
		if set[0] == 0 {
			largest := shape.Columns[c.Column].KeyMax()
			p := Probe{used: true, atMost: true, column: int32(c.Column), Threshold: largest}
			if set = set[1:]; len(set) > 0 {
				p.Threshold, set = set[0], set[1:]
			}
			l.Terms = append(l.Terms, Term{probe: p, Sign: sign})
		}
		for len(set) > 0 {
			p := Probe{used: true, column: int32(c.Column), Threshold: set[0]}
			for set = set[1:]; len(set) > 0 && set[0]/radix == p.Threshold/radix; set = set[1:] {
				p.flipped, p.even = p.flipped^(^uint32(1)<<(set[0]%radix)), !p.even
			}
			if l.Terms = append(l.Terms, Term{probe: p, Sign: sign}); !p.even {
				sign = -sign
			}
		}
	}
	return l
}

// Probes returns the most probes that a path needs in each column, if thresholds with the same
// quotient by radix share one.
func Probes(shape *forest.Shape, trees []*forest.Tree, radix int) []int {
	most := make([]int, len(shape.Columns))
	for _, t := range trees {
		for path := range t.Paths {
			terms, first := newLeaf(shape, path, uint64(radix)).Terms, 0
			for i, term := range terms {
				if term.probe.column != terms[first].probe.column {
					first = i
				}
				most[term.probe.column] = max(most[term.probe.column], i+1-first)
			}
		}
	}
	return most
}
