package enclosure

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
)

// Answer encloses a set of answers.
type Answer struct {
	// Label is empty unless all answers have the same label.
	Label string
	// Numbers has the lower and the upper bound of each number.
	Numbers map[string][2]float64
}

// Decode encloses the answers for all outputs that are within bounds of values. It returns the zero
// Answer if a line may be undefined for one of them, as at a pole, or if the recipe is malformed.
func Decode(lines []recipe.Line, values map[string][]float64, bounds map[string]float64) Answer {
	defer func() { _ = recover() }() // Package follow does not check the indices of a line.
	a, b := Answer{Numbers: make(map[string][2]float64)}, &box{winner: -1}
	ends := func(output string, i int, gain float64) (lo, hi float64) {
		x, y := (values[output][i]-bounds[output])*gain, (values[output][i]+bounds[output])*gain
		return min(x, y), max(x, y)
	}
	for _, line := range lines {
		switch l := line.(type) {
		case *recipe.Scores:
			for i := range values[l.Output] {
				lo, hi := ends(l.Output, i, l.Gain)
				*b = box{append(b.lo, lo), append(b.hi, hi), -1}
			}
		case *recipe.Over:
			lo, hi := ends(l.Output, 0, l.Gain)
			b.over(lo, hi, l.Least)
		case *recipe.Numbers:
			for i := range b.lo {
				a.Numbers[l.Names[i]] = [2]float64{b.lo[i], b.hi[i]}
			}
		case *recipe.Labels:
			if b.rank(); b.winner >= 0 {
				a.Label = l.Labels[b.winner]
			}
		case *recipe.Confidence:
			a.Numbers["confidence"] = [2]float64{slices.Max(b.lo), slices.Max(b.hi)}
		default:
			b.transform(line)
		}
		if b.undefined(line) {
			return Answer{}
		}
	}
	return a
}

// DecodeStrict is like [Decode], but gives no label that depends on the tolerance of a
// [recipe.Ties]. Scores within that tolerance are usually equal, but if they are not, the trained
// model may choose the other label.
func DecodeStrict(
	lines []recipe.Line, values map[string][]float64, bounds map[string]float64,
) Answer {
	a := Decode(lines, values, bounds)
	isTies := func(line recipe.Line) bool {
		_, ok := line.(*recipe.Ties)
		return ok
	}
	if !slices.ContainsFunc(lines, isTies) {
		return a
	}

	strict := Decode(slices.DeleteFunc(slices.Clone(lines), isTies), values, bounds)
	if strict.Label != a.Label {
		a.Label = ""
	}
	return a
}

// A box has the lower and the upper bound of each score. NaN marks a score that may be undefined.
type box struct {
	lo, hi []float64
	// winner is the index of the first largest score, or -1 if it is unknown. Lines that preserve the
	// order of the scores keep it, even if their intervals then overlap.
	winner int
}

// undefined reports whether a line has left a NaN.
func (b *box) undefined(line recipe.Line) bool {
	if l, ok := line.(*recipe.Apply); ok { // There can be several such lines for each score.
		return math.IsNaN(b.lo[l.Score])
	}
	return slices.ContainsFunc(b.lo, math.IsNaN) || slices.ContainsFunc(b.hi, math.IsNaN)
}

// include widens the interval of score i.
func (b *box) include(i int, v float64) { b.lo[i], b.hi[i] = min(b.lo[i], v), max(b.hi[i], v) }

// rank sets the winner if the intervals determine it.
func (b *box) rank() {
	k := slices.Index(b.lo, slices.Max(b.lo))
	for i, hi := range b.hi {
		if i < k && hi >= b.lo[k] || i > k && hi > b.lo[k] {
			return
		}
	}
	b.winner = k
}

func (b *box) transform(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Apply:
		b.apply(l)
	case *recipe.Average:
		b.average(l)
	case *recipe.Votes:
		b.votes(l.Classes)
	case *recipe.Ties:
		b.ties(l.Within)
	case *recipe.Form:
		b.form(l)
	default:
		b.monotone(line)
	}
}

// monotone applies a line whose results each increase, or each decrease, with all scores.
func (b *box) monotone(line recipe.Line) {
	*b = box{follow.Transform(line, b.lo), follow.Transform(line, b.hi), -1}
	for i := range b.lo {
		b.lo[i], b.hi[i] = min(b.lo[i], b.hi[i]), max(b.lo[i], b.hi[i])
	}
}

// apply evaluates a function at the ends of an interval and at its turning points.
func (b *box) apply(l *recipe.Apply) {
	i, lo, hi := l.Score, b.lo[l.Score], b.hi[l.Score]
	x, y := follow.Transform(l, b.lo)[i], follow.Transform(l, b.hi)[i]
	b.lo[i], b.hi[i], b.winner = min(x, y), max(x, y), -1
	switch {
	case l.Function == recipe.ApplyInterpolate:
		for point := range slices.Chunk(l.Numbers, 2) {
			if lo <= point[0] && point[0] <= hi {
				b.include(i, point[1])
			}
		}
	case lo > 0 || hi < 0:
	case l.Function == recipe.ApplyPower && l.Numbers[0] < 0:
		b.include(i, math.NaN())
	case l.Function == recipe.ApplyPower || l.Function == recipe.ApplyAbs:
		b.include(i, 0)
	}
}

// over divides by the square root of a number between lo and hi.
func (b *box) over(lo, hi, least float64) {
	small, large := 1/math.Sqrt(hi), 1/math.Sqrt(max(lo, least))
	if b.rank(); lo < least {
		small, b.winner = 0, -1
	}
	if hi < least {
		large = 0
	}
	for i := range b.lo {
		b.lo[i], b.hi[i] = min(b.lo[i]*small, b.lo[i]*large), max(b.hi[i]*small, b.hi[i]*large)
	}
}

func (b *box) form(l *recipe.Form) {
	switch b.rank(); l.Form {
	case recipe.Shares:
		b.shares()
	case recipe.Softmax:
		b.normalize(math.Inf(-1), logAdd, func(x, sum float64) float64 { return math.Exp(x - sum) })
	case recipe.LogSoftmax:
		b.normalize(math.Inf(-1), logAdd, func(x, sum float64) float64 { return x - sum })
	default:
		b.monotone(l)
	}
}

// logAdd returns log(exp(x) + exp(y)).
func logAdd(x, y float64) float64 { return max(x, y) + math.Log1p(math.Exp(-math.Abs(x-y))) }

func (b *box) shares() {
	if slices.Min(b.lo) < 0 || slices.Max(b.lo) == 0 { // The sum may be zero.
		b.include(0, math.NaN())
	}
	b.normalize(0, func(x, y float64) float64 { return x + y },
		func(x, sum float64) float64 { return x / sum })
}

// normalize divides by the sum. A quotient is smallest where all other scores are largest.
func (b *box) normalize(zero float64, add, divide func(x, y float64) float64) {
	lo, hi := others(b.lo, zero, add), others(b.hi, zero, add)
	for i := range b.lo {
		b.lo[i], b.hi[i] = divide(b.lo[i], add(b.lo[i], hi[i])), divide(b.hi[i], add(b.hi[i], lo[i]))
	}
}

// others returns for each element the sum of all others, without a subtraction that could cancel.
func others(s []float64, zero float64, add func(x, y float64) float64) []float64 {
	sums, before, after := make([]float64, len(s)), zero, zero
	for i, v := range s {
		sums[i], before = before, add(before, v)
	}
	for i := len(s) - 1; i > 0; i-- {
		after = add(after, s[i])
		sums[i-1] = add(sums[i-1], after)
	}
	return sums
}

func (b *box) average(l *recipe.Average) {
	n := l.Classes
	if n == 1 {
		b.monotone(l)
		return
	}
	mean, groups := box{make([]float64, n), make([]float64, n), -1}, float64(len(b.lo)/n)
	for at := 0; at < len(b.lo); at += n {
		g := box{lo: b.lo[at : at+n], hi: b.hi[at : at+n]}
		switch {
		case slices.Min(g.lo) != 0 || slices.Max(g.lo) != 0:
			g.shares()
		case slices.Max(g.hi) == 0:
			g.monotone(l)
		default: // Scores near zero can have any ratio.
			g.hi = slices.Repeat([]float64{1}, n)
		}
		for i := range n {
			mean.lo[i], mean.hi[i] = mean.lo[i]+g.lo[i]/groups, mean.hi[i]+g.hi[i]/groups
		}
	}
	*b = mean
}

func (b *box) votes(classes int) {
	won, pair := box{make([]float64, classes), make([]float64, classes), -1}, 0
	for first := range classes {
		won.hi[first] += float64(classes - 1)
		for second := first + 1; second < classes; second, pair = second+1, pair+1 {
			if b.lo[pair] > 0 {
				won.lo[first], won.hi[second] = won.lo[first]+1, won.hi[second]-1
			} else if b.hi[pair] <= 0 {
				won.lo[second], won.hi[first] = won.lo[second]+1, won.hi[first]-1
			}
		}
	}
	*b = won
}

// ties has a winner if the first score that may be raised is always raised.
func (b *box) ties(within float64) {
	lo, hi, rivals := slices.Max(b.lo), slices.Max(b.hi), others(b.hi, math.Inf(-1), math.Max)
	for i, rival := range slices.Backward(rivals) {
		if rival-b.lo[i] <= within {
			b.lo[i], b.hi[i], b.winner = lo, hi, i
		} else if lo-b.hi[i] <= within {
			b.hi[i], b.winner = hi, -1
		}
	}
}
