package network

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
)

const (
	// rangeMargin is the ratio of a series' interval to the range of the rows. A wider interval
	// refuses fewer requests, and is less accurate.
	rangeMargin = 1.4
	// A channel's interval also covers rangeDeviations standard deviations around its mean, and the
	// share rangeFloor of the layer's median interval: few rows underestimate a rarely active channel.
	rangeDeviations, rangeFloor = 6, 0.5
	// boundMargin is like rangeMargin for other values, whose bounds only affect the noise.
	boundMargin = 2

	// seriesError is the rms error, as a share of an activation's span, at which a degree suffices.
	// The largest error on the interval causes a warning above seriesErrorTarget, and a refusal above
	// seriesErrorMax.
	seriesError, seriesErrorTarget, seriesErrorMax = 0x1p-10, 0.01, 0.1
)

// calibrate chooses all scales, bounds and series from rows of the client's vector.
func (n *deepNetwork) calibrate(
	ctx context.Context, x num.Grid, degree int, progress func(string),
) error {
	done := 0
	_, err := n.run(ctx, x, func(l *deepLayer, arguments []num.Grid) (g num.Grid, err error) {
		done++
		progress(fmt.Sprintf("calibrating layer %d of %d", done, len(n.layers)-1))
		for i, a := range l.arguments {
			reach := num.MaxAbs(arguments[i].Values)
			if !(reach < num.ErrorMax) {
				return g, spec.Problem{
					What: fmt.Sprintf("the layer %.80q has values that are not finite", l.Name),
					Try:  "check its weights",
				}
			}
			a.scale = l.uniform(unitFor(reach))
			a.setLimit(arguments[i])
		}

		g = arguments[0]
		switch {
		case l.lastUser == nil:
			l.result.scale = l.uniform(gainFor(boundMargin * num.MaxAbs(g.Values)))
			l.arguments[0].scale = l.result.scale
			l.arguments[0].limit = draft.ScoreSize

		case l.Activation != nil:
			if err := l.approximate(g, degree); err != nil {
				return g, err
			}

		case len(arguments) == 2:
			g = g.Times(arguments[1])
			l.result.scale = l.uniform(l.arguments[0].scale[0] * l.arguments[1].scale[0])
		default:
			l.result.scale = l.arguments[0].scale
		}

		l.result.setLimit(g)
		return g, nil
	})
	return err
}

// warnings names the least accurate series, if it misses its target.
func (n *deepNetwork) warnings() []string {
	l := slices.MaxFunc(n.layers, func(a, b *deepLayer) int { return cmp.Compare(a.worst, b.worst) })
	if l.worst <= seriesErrorTarget {
		return nil
	}
	return []string{fmt.Sprintf("the least accurate polynomial, in the layer %.80q, is off by up to "+
		"%s %% of the activation's span; requests unlike your rows can have larger errors than reported",
		l.Name, show.Brief(100*l.worst))}
}

func (l *deepLayer) uniform(v float64) []float64 { return slices.Repeat([]float64{v}, l.Len()) }

// unitFor returns the scale for values up to reach. It prefers 1, because vectors with the same
// scale can be added or multiplied without a matrix.
func unitFor(reach float64) float64 {
	if reach >= 0x1p-4 && reach <= 8 {
		return 1
	}
	return math.Ldexp(1, num.ShiftFor(reach))
}

func (v *deepVector) setLimit(values num.Grid) {
	v.limit = 1
	for i, scale := range v.scale {
		v.limit = max(v.limit, num.Bound(boundMargin*num.MaxAbs(values.Row(i))/scale))
	}
}

// channelRanges returns for each element the radius of its channel's interval around 0.
func (l *deepLayer) channelRanges(g num.Grid) []float64 {
	type moments struct{ count, sum, squares, largest float64 }
	channels := make(map[int]moments)
	for i, cell := range l.Cells {
		m := channels[cell/l.Grid.Area()]
		for _, v := range g.Row(i) {
			m = moments{m.count + 1, m.sum + v, m.squares + float64(v*v), max(m.largest, math.Abs(v))}
		}
		channels[cell/l.Grid.Area()] = m
	}

	out := make([]float64, l.Len())
	for i, cell := range l.Cells {
		m := channels[cell/l.Grid.Area()]
		mean := m.sum / m.count
		deviation := math.Sqrt(max(0, m.squares/m.count-float64(mean*mean)))
		out[i] = max(rangeMargin*m.largest, math.Abs(mean)+float64(rangeDeviations*deviation))
	}

	sorted := slices.Sorted(slices.Values(out))
	floor := max(rangeFloor*sorted[len(out)/2], sorted[len(out)-1]/64, 0x1p-20)
	for i, v := range out {
		out[i] = coarse(max(v, floor))
	}

	return out
}

// approximate fits the layer's series to its arguments g, and replaces them with their activations.
// A function such as ReLU commutes with scaling, so each channel can have its own interval.
func (l *deepLayer) approximate(g num.Grid, degree int) error {
	f, err := classify(l.Activation)
	if err != nil {
		return err
	}

	a := l.arguments[0]
	a.limit = 1
	if f.power == 1 {
		a.scale = l.channelRanges(g)
	} else {
		low := slices.Min(g.Values)
		high := slices.Max(g.Values)
		radius := coarse(max(rangeMargin*(high-low)/2, 0x1p-10))
		a.scale, a.centre = l.uniform(radius), math.Round((low+high)/radius*16)*radius/32
	}

	s := a.density(g, f.power == 1)
	points := make([]float64, len(s.x))
	for i, x := range s.x {
		points[i] = a.centre + float64(x*a.scale[0])
	}

	s.y, err = f.at(points)
	if err != nil {
		return err
	}

	if slices.ContainsFunc(s.y, func(y float64) bool { return !num.Finite(y) }) {
		return spec.Problem{
			What: fmt.Sprintf(
				"the activation %.80q is not finite everywhere from %.3g to %.3g, which is the "+
					"range of its inputs with a margin", l.Name, points[0], points[len(points)-1]),
			Try: "bound its argument with Clip, to a positive minimum for Sqrt or Log",
		}
	}

	l.result.scale = a.scale
	if f.power != 1 {
		l.result.scale = l.uniform(unitFor(num.MaxAbs(s.y)))
	}

	for i := range s.y {
		s.y[i] /= l.result.scale[0]
	}

	l.series, l.worst = s.lowestSeries(degree, f.power == 1)
	if !(l.worst <= seriesErrorMax) {
		p := spec.Problem{
			What: fmt.Sprintf("no polynomial approximates the activation %.80q from %.3g to %.3g",
				l.Name, points[0], points[len(points)-1]),
			Try: "use a continuous activation, and normalise its inputs",
		}
		if degree != 0 {
			p.Try = "omit --degree"
		}
		return p
	}

	for chunk := range slices.Chunk(g.Values, split.ProbeValuesMax) {
		y, err := f.at(chunk)
		if err != nil {
			return err
		}
		copy(chunk, y)
	}

	return nil
}

// density returns points of [-1, 1] whose weights add up to 1. Most of the weight follows a
// histogram of the vector's values; the rest keeps a series accurate on the whole interval.
func (v *deepVector) density(g num.Grid, symmetric bool) (s sampled) {
	const cells, even = 64, 0.02
	var counts [cells]float64
	cell := func(x float64) int { return min(max(int((x+1)*cells/2), 0), cells-1) }
	for i, scale := range v.scale {
		for _, value := range g.Row(i) {
			counts[cell((value-v.centre)/scale)]++
		}
	}

	for i := 0.0; i < bins; i += 0.5 {
		x := binEdge(i + 0.25)
		count := counts[cell(x)]
		if symmetric {
			count = (count + counts[cell(-x)]) / 2
		}
		share := count / float64(len(g.Values)) * (binEdge(i+0.5) - binEdge(i)) * cells / 2
		s.x, s.weight = append(s.x, x), append(s.weight, float64((1-even)*share)+even/bins/2)
	}

	return s
}

// lowestSeries returns the series of the given degree, or else with the fewest levels that suffice.
// It also returns the largest error. If the function is a line plus an even function, as ReLU
// is, kinked drops the other odd terms, which saves products.
func (s sampled) lowestSeries(degree int, kinked bool) (c []float64, worst float64) {
	degrees := []int{3, 7, 15, 31, abi.PolyDegreeMax}
	if degree != 0 {
		degrees = []int{degree}
	} else if kinked {
		degrees = []int{abi.PolyDegreeMax}
	}

	span := max(slices.Max(s.y)-slices.Min(s.y), layerNoise)
	for _, d := range degrees {
		c, _ = s.fit(d)
		for k := 3; k <= d && kinked; k += 2 {
			c[k] = 0
		}

		squares := 0.0
		worst = 0
		for i, x := range s.x {
			off := num.Distance(series(c, x)/span, s.y[i]/span)
			squares, worst = squares+float64(s.weight[i]*off*off), max(worst, off)
		}

		if math.Sqrt(squares) <= seriesError && worst <= seriesErrorTarget {
			break
		}
	}

	return c, worst
}
