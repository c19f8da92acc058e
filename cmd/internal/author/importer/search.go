package importer

import (
	"fmt"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// degrees are those that a curve may have: the best of each depth. With 2 each channel has its own
// parabola.
func degrees() []int { return []int{2, 3, 7, 15, 27} }

// depth returns the levels that a polynomial takes.
func depth(degree int) int {
	if degree == 2 { // a square
		return 1
	}
	return bits.Len(uint(degree))
}

// levelsMax are the most that a parameter set has which clients of usual size can use.
const levelsMax = 17

// Tried is a choice that the search looked at and did not take.
type Tried struct {
	Degrees []int   `json:"degrees,omitempty"`
	Params  string  `json:"params,omitempty"`
	Share   float64 `json:"share,omitempty"`
	// Why says what was wrong with a parameter set.
	Why string `json:"why,omitempty"`
}

// search looks for the cheapest choice with which the answers stay the same.
type search struct {
	network *network
	judge   *judge
	ending  ending
	x       grid
	parts   parts
	options Options
	tried   []Tried
	// good is the first choice with which enough answers stay the same, though not all; nil if
	// there is none, or it was taken.
	good *choice
}

// all returns the places of all rows.
func (s *search) all() []int {
	out := make([]int, s.judge.original.rows)
	for i := range out {
		out[i] = i
	}
	return out
}

// candidates returns the degrees of the curves that are worth a try, those with the fewest levels
// first.
func (s *search) candidates() [][]int {
	beside, few := s.beside()
	out := [][]int{slices.Repeat([]int{2}, s.network.curves())}
	for i, curves := range beside {
		options := degrees()
		if few[i] {
			options = options[1:]
		}
		if s.options.Degree != 0 {
			options = []int{s.options.Degree}
		}
		var next [][]int
		for _, c := range out {
			for _, d := range options {
				c = slices.Clone(c)
				for _, at := range curves {
					c[at] = d
				}
				next = append(next, c)
			}
		}
		out = next
	}
	out = slices.DeleteFunc(out, func(c []int) bool { return s.levels(c) > levelsMax })
	slices.SortStableFunc(out, func(a, b []int) int {
		if d := s.levels(a) - s.levels(b); d != 0 {
			return d
		}
		return sum(a) - sum(b)
	})
	return out
}

// parabolaValues is how many values it takes to fit a parabola: with fewer, rows that are not
// among them have another answer too often.
const parabolaValues = 100

// beside returns the curves that have a degree to choose. Those with as many others before them
// stand beside each other, and have the same. few tells where one has too few values for a
// parabola.
func (s *search) beside() (curves [][]int, few []bool) {
	places, before, at := make(map[int]int), make(map[string]int), 0
	for _, l := range s.network.layers {
		n := l.most(before)
		if before[l.out] = n; l.kind != stepCurve {
			continue
		}
		before[l.out]++
		if l.bend.power != 2 {
			place, known := places[n]
			if !known {
				place = len(curves)
				places[n], curves, few = place, append(curves, nil), append(few, false)
			}
			a := l.arguments[0]
			values := (len(s.parts.fit) + len(s.parts.choose)) * len(a.offset) / a.channels()
			curves[place], few[place] = append(curves[place], at), few[place] || values < parabolaValues
		}
		at++
	}
	return curves, few
}

// most returns the largest number that one of the atoms has which a layer follows from.
func (l *layer) most(of map[string]int) int {
	n := 0
	for _, a := range l.arguments {
		for _, p := range a.parts {
			n = max(n, of[p.atom])
		}
	}
	return n
}

// curves counts them.
func (n *network) curves() (count int) {
	for _, l := range n.layers {
		count += btoi(l.kind == stepCurve)
	}
	return count
}

// levels returns how many levels the network takes with curves of these degrees, at least: those on
// the longest way through it.
func (s *search) levels(degrees []int) int {
	before, most, curves := make(map[string]int), 0, 0
	for _, l := range s.network.layers {
		n := l.most(before) + 1 // the matrix
		switch l.kind {
		case stepCurve:
			n += depth(degrees[curves])
			curves++
		case stepProduct:
			n++
		case stepScores:
		}
		before[l.out] = n
		most = max(most, n)
	}
	return most
}

func sum(list []int) (n int) {
	for _, v := range list {
		n += v
	}
	return n
}

// margins are how much larger than on the rows an argument may be.
func margins() []float64 { return []float64{1.5, 2, 3} }

// refusedMax is the share of requests that may lie outside of the intervals.
const refusedMax = 0.05

// curves chooses degrees and margin by the answers alone: the fewest levels with which enough stay
// the same. One more is worth it if then all do, as few rows can agree by luck.
func (s *search) curves() (choice, error) {
	all := s.candidates()
	if len(all) == 0 {
		return choice{}, Problem{
			What: "the model has too many layers: even with degree 3 it needs more levels than are " +
				"available",
			Try: "use fewer hidden layers",
		}
	}
	best, good := -1.0, choice{}
	for _, margin := range margins() {
		for _, degrees := range all {
			if good.degrees != nil && !s.worthMore(s.levels(good.degrees), s.levels(degrees)) {
				return good, nil
			}
			c := choice{degrees: degrees, margin: margin}
			same, refused, err := s.tryWider(&c)
			if err != nil {
				return c, err
			}
			if refused > refusedMax && c.margin != margins()[len(margins())-1] {
				break // a wider interval is needed, whatever the degree
			}
			if s.enough(same) {
				if same.Differ == 0 {
					return s.surer(c, all, same)
				}
				if good.degrees == nil {
					good = c
					s.good = &good
				}
				continue
			}
			best = max(best, same.Share)
			s.tried = append(s.tried, Tried{Degrees: degrees, Share: same.Share})
		}
		if good.degrees != nil {
			return good, nil
		}
	}
	return good, Problem{
		What: fmt.Sprintf("with polynomials in place of its activations, at most %.1f %% of the "+
			"predictions stay the same",
			100*best),
		Try: fmt.Sprintf("accept that with --agree %.3f, or use a model with one hidden layer",
			max(0, best-0.0005)),
	}
}

// worthMore reports whether it is worth a look if all answers stay the same with more levels than
// are needed: with one, unless it takes a ring that is several times as expensive.
func (s *search) worthMore(levels, more int) bool {
	const usual = 14 // log2 of the ring's degree
	if more <= levels || more > levels+1 {
		return more <= levels
	}
	p, err := fhe.ParamsByName(s.sets(more)[0])
	return err == nil && (p.LogN() <= usual || s.sets(levels)[0] == s.sets(more)[0])
}

// surer takes curves with a level more if the parameter set has it anyway and rows are few: then
// more of those that nobody has looked at keep their answers.
func (s *search) surer(c choice, all [][]int, same agreement) (choice, error) {
	levels := s.levels(c.degrees)
	if same.Rows >= surely || s.sets(levels)[0] != s.sets(levels + 1)[0] {
		return c, nil
	}
	for _, degrees := range all {
		if s.levels(degrees) != levels+1 {
			continue
		}
		more := choice{degrees: degrees, margin: c.margin}
		better, refused, err := s.try(more)
		if err != nil {
			return c, err
		}
		if better.Differ == 0 && refused <= refusedMax {
			return more, nil
		}
	}
	return c, nil
}

// try returns how many answers of the first two parts stay the same, and the share of the second
// that a client would refuse.
func (s *search) try(c choice) (agreement, float64, error) {
	f, err := s.network.fit(s.parts.fit, c)
	if err != nil {
		return agreement{}, 0, err
	}
	rows := slices.Concat(s.parts.fit, s.parts.choose)
	scores, outside := f.answers(s.x.some(rows))
	refused := 0
	for _, v := range outside[len(s.parts.fit):] {
		refused += btoi(v > 1)
	}
	if len(s.parts.choose) < 50 && refused <= 1 {
		refused = 0 // one of so few is luck
	}
	return s.judge.compare(scores, rows), float64(refused) / float64(len(s.parts.choose)), nil
}

// tryWider is [search.try], with wider intervals for parabolas if too many requests lie outside:
// that makes them no worse, as it does other polynomials.
func (s *search) tryWider(c *choice) (same agreement, refused float64, err error) {
	same, refused, err = s.try(*c)
	for _, margin := range margins() {
		if err == nil && refused > refusedMax && margin > c.margin && slices.Contains(c.degrees, 2) {
			c.margin = margin
			same, refused, err = s.try(*c)
		}
	}
	return same, refused, err
}

// sets returns the parameter sets with so many levels, the smallest first.
func (s *search) sets(levels int) []string {
	if s.options.Params != "" {
		return []string{s.options.Params}
	}
	var out []string
	for _, p := range fhe.DeeperParams(levels) {
		out = append(out, p.Name())
	}
	return out
}

// toleranceBits is the precision that is promised if it can be proven.
const toleranceBits = 6

// deploy finds the first parameter set in which a draft works, and completes its manifest.
func (s *search) deploy(d *draft, levels int) (*fhe.Compiled, Costs, error) {
	m := d.manifest
	for _, name := range s.sets(levels) {
		m.Params, m.ToleranceBits = name, toleranceBits
		compiled, costs, err := price(m, d.model, d.recipe)
		switch {
		case err != nil && !tooDeep(err):
			return nil, costs, err
		case err != nil:
			s.tried = append(s.tried, Tried{Params: name, Why: "not enough levels, or slots"})
		case costs.ProvenBits < 1:
			s.tried = append(s.tried, Tried{
				Params: name, Why: "nothing can be proven of the scores: the errors could be as large as they",
			})
		default:
			m.ToleranceBits = min(toleranceBits, costs.ProvenBits)
			return compiled, costs, nil
		}
	}
	return nil, Costs{}, Problem{
		What: "no parameter set is large enough for the model",
		Try:  "use a lower --degree or fewer hidden layers; both need fewer levels",
	}
}

// deployDots finds the largest scale of the client's numbers that leaves room for the scores.
func (s *search) deployDots(d *draft, frac int) (*fhe.Compiled, Costs, error) {
	m := d.manifest
	m.Params, m.ToleranceBits = s.sets(1)[0], toleranceBits
	var err error
	for scale := dotBits - frac; scale >= dotScaleMin; scale-- {
		m.Inputs[0].ScaleBits = scale
		compiled, costs, failed := price(m, d.model, d.recipe)
		if err = failed; err == nil {
			if costs.ProvenBits < toleranceBits {
				break
			}
			return compiled, costs, nil
		}
	}
	return nil, Costs{}, fmt.Errorf("%w: the scores do not fit at any scale: %w", ErrModel, err)
}

// dotScaleMin is the smallest scale that leaves something of a number, in bits.
const dotScaleMin = 14
