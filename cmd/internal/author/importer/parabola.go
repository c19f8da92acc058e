package importer

import "math"

// parabola is by (z - vertex)^2 + rest. Each channel of a layer can have its own in place of one
// polynomial for all: what differs goes into the matrices around the square.
type parabola struct{ by, vertex, rest float64 }

// parabolas is a layer's curve as squares.
type parabolas struct {
	// vertex and reach say what is squared, size and shift what becomes of it: ((z - vertex) /
	// reach)^2 size + shift.
	vertex, reach, size, shift []float64
}

// squareBits is how large the numbers are that a node squares: up to 2^squareBits. The errors that
// a node can hide are as large as ever, and so matter less.
const squareBits = 6

// channels returns how many groups of elements have a parabola each.
func (a affineMap) channels() int {
	if len(a.shape) > 1 && a.shape[0] > 0 {
		return a.shape[0]
	}
	return len(a.offset)
}

// parabolas fits the curve's results on the rows to what the arguments are when all layers before
// are fitted: so this layer makes up for some of their errors.
func (l *layer) parabolas(arguments grid, rows []int, margin float64) (*parabolas, error) {
	cols := arguments.cols
	channels := l.arguments[0].channels()
	each := cols / channels
	own := make([]span, channels)
	whole := span{math.Inf(1), math.Inf(-1)}
	for i := range arguments.rows {
		for j, z := range arguments.row(i) {
			own[j/each] = own[j/each].with(z, i == 0 && j%each == 0)
			whole = whole.with(z, false)
		}
	}
	want, err := l.bend.at(l.values[0].some(rows).v)
	if err != nil {
		return nil, err
	}
	curve, err := l.bend.along(own)
	if err != nil {
		return nil, err
	}
	p := &parabolas{}
	for c, s := range own {
		one := parabola{by: curve[c*alongPoints], rest: 0} // of a square, the value at 1
		if l.bend.power != 2 {
			f := newParabolaFit(s, curve[c*alongPoints:][:alongPoints], arguments.rows*each)
			for i := range arguments.rows {
				for j := c * each; j < (c+1)*each; j++ {
					f.add(arguments.row(i)[j], want[i*cols+j], 1)
				}
			}
			one = f.solve()
		}
		if channels > unitsMax && each == 1 {
			s = whole // some unit of every other request would leave its own
		}
		reach := margin*s.half() + math.Abs(s.middle()-one.vertex)
		reach = math.Ldexp(reach, -squareBits)
		for range each {
			p.vertex, p.reach = append(p.vertex, one.vertex), append(p.reach, reach)
			p.size = append(p.size, one.by*reach*reach)
			p.shift = append(p.shift, one.rest)
		}
	}
	return p, nil
}

// span is an interval.
type span struct{ low, high float64 }

func (s span) with(v float64, first bool) span {
	if first {
		return span{v, v}
	}
	return span{min(s.low, v), max(s.high, v)}
}

func (s span) middle() float64 { return (s.low + s.high) / 2 }
func (s span) half() float64   { return max((s.high-s.low)/2, 0x1p-20) }

// alongPoints is at how many points of its interval a parabola is held to the curve itself, beside
// the rows.
const alongPoints = 16

// at returns one of the points.
func (s span) at(i int) float64 {
	return s.middle() + s.half()*(2*float64(i)/(alongPoints-1)-1)
}

// along returns the curve's values at the points of each interval; those of a square are 1, as it
// is known.
func (b bend) along(spans []span) ([]float64, error) {
	var x []float64
	for _, s := range spans {
		for i := range alongPoints {
			if b.power == 2 {
				x = append(x, 1)
				continue
			}
			x = append(x, s.at(i))
		}
	}
	return b.at(x)
}

// parabolaFit collects the normal equations of a parabola in (z - middle) / half.
type parabolaFit struct {
	span

	equations [3][4]float64
}

// newParabolaFit begins with the curve itself, which weighs as much as a few of the values.
func newParabolaFit(s span, curve []float64, values int) *parabolaFit {
	const share, least = 0.005, 0.5
	f := &parabolaFit{span: s}
	for i, y := range curve {
		f.add(s.at(i), y, max(share*float64(values), least)/alongPoints)
	}
	return f
}

func (f *parabolaFit) add(z, y, weight float64) {
	w := (z - f.middle()) / f.half()
	t := [4]float64{1, w, w * w, y}
	for i := range f.equations {
		for j, v := range t {
			f.equations[i][j] += float64(weight * t[i] * v)
		}
	}
}

// solve returns the parabola that is nearest. One that is nearly a line has its vertex far away,
// and little is left of its argument's precision; so it is bent a little.
func (f *parabolaFit) solve() parabola {
	const bent = 1.0 / 16
	e := f.equations
	c := solve([][]float64{e[0][:], e[1][:], e[2][:]})
	if least := bent * math.Abs(c[1]); math.Abs(c[2]) < least {
		c[2] = math.Copysign(least, c[2])
		e = f.equations
		c = append(solve([][]float64{
			{e[0][0], e[0][1], e[0][3] - e[0][2]*c[2]}, {e[1][0], e[1][1], e[1][3] - e[1][2]*c[2]},
		}), c[2])
	}
	if c[2] == 0 {
		return parabola{vertex: f.middle(), rest: c[0]}
	}
	vertex := -c[1] / (2 * c[2])
	return parabola{
		by:     c[2] / (f.half() * f.half()),
		vertex: f.middle() + f.half()*vertex,
		rest:   c[0] - c[2]*vertex*vertex,
	}
}
