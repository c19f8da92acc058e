package oneround

import (
	"cmp"
	"fmt"
	"math"
)

// An interval is a range of arguments. The zero value is empty.
type interval struct {
	low, high float64
	used      bool
}

func (v *interval) include(x float64) {
	if !v.used {
		*v = interval{x, x, true}
	}
	v.low, v.high = min(v.low, x), max(v.high, x)
}

// widened adds a fifth on each side. The result contains 0, the value of unused slots.
func (v interval) widened() interval {
	v.include(0)
	margin := max((v.high-v.low)/5, 0.5)
	return interval{v.low - margin, v.high + margin, true}.coarse()
}

// doubled widens an interval of positive numbers by a factor of two on each side.
func (v interval) doubled() interval { return interval{v.low / 2, v.high * 2, true}.coarse() }

// coarse rounds the ends outwards to six bits, so that they do not identify a row of the data.
func (v interval) coarse() interval {
	up := func(x float64) float64 {
		fraction, exponent := math.Frexp(x)
		return math.Ldexp(math.Ceil(fraction*64), exponent-6)
	}
	return interval{-up(-v.low), up(v.high), true}
}

// at maps x from [-1, 1] to the interval.
func (v interval) at(x float64) float64 { return v.low + float64((x+1)*(v.high-v.low)/2) }

// ranges has the arguments that each function of a model took.
type ranges struct {
	layers []layerRanges
	pooler interval
}

// layerRanges has the attention scores, the sums of exp(score/2) for a query, the arguments of the
// activation, and the variances.
type layerRanges struct {
	score, sum, activation, attentionNorm, feedForwardNorm interval
}

func newRanges(m *Model) *ranges { return &ranges{layers: make([]layerRanges, len(m.layers))} }

// Series is a Chebyshev series that replaces a function.
type Series struct {
	Name   string  `json:"name"`
	Degree int     `json:"degree"`
	Low    float64 `json:"low"`
	High   float64 `json:"high"`
	// Error is the largest on the interval. It is absolute for activations, and otherwise relative.
	Error float64 `json:"error"`

	coefficients []float64
	// In a sealed Brain, guardDegree is that of the argument's guard. For an inverse, normMin is the
	// least sum or mean square of the normalised vector for which the flag stays quiet.
	guardDegree int
	normMin     float64
	// lowest is the argument from which Error holds for a guarded inverse, whose Low is 0.
	lowest float64
}

// reported returns the series for a report, with the interval on which its error holds.
func (s Series) reported() Series {
	return Series{
		Name: s.Name, Degree: s.Degree, Low: cmp.Or(s.lowest, s.Low), High: s.High, Error: s.Error,
	}
}

// gain is the factor that gives the interval a width of 2, which saves the series a level.
func (s Series) gain() float64 { return 2 / (s.High - s.Low) }

// chebyshev returns T_0(x) to T_degree(x).
func chebyshev(degree int, x float64) []float64 {
	t := append(make([]float64, 0, degree+1), 1, x)
	for k := 2; k <= degree; k++ {
		t = append(t, float64(2*x*t[k-1])-t[k-2])
	}
	return t
}

// interpolate returns the series that equals f at the Chebyshev nodes. For 1/x, no series has a
// smaller relative error. Errors are measured in units of unit(f(x)).
func interpolate(name string, degree int, v interval, f, unit func(float64) float64) Series {
	const samples = 1024
	c, n := make([]float64, degree+1), float64(degree+1)
	for i := range c {
		x := cos(math.Pi * (float64(i) + 0.5) / n)
		addScaled(c, 2*f(v.at(x))/n, chebyshev(degree, x))
	}
	c[0] /= 2
	s := Series{Name: name, Degree: degree, Low: v.low, High: v.high, coefficients: c}
	for i := range samples + 1 {
		x := cos(math.Pi * float64(i) / samples)
		want := f(v.at(x))
		s.Error = max(s.Error, math.Abs(dot(c, chebyshev(degree, x))-want)/unit(want))
	}
	return s
}

// approximation has the series of a model.
type approximation struct {
	layers []layerSeries
	pooler Series
	// all lists the series that determine the precision, as they are reported.
	all []Series
	// guards is that of the fitter.
	guards int
}

// layerSeries has the series of one layer. The softmax divides exp(score/2) by a rough inverse of
// the sum, and squares the quotients. Their sum then lies in a narrow interval for any text, where
// the fine inverse is precise.
type layerSeries struct {
	exp, rough, fine, attentionNorm, activation, feedForwardNorm Series
}

// A series with an error above seriesErrorMax could change an answer that the held-out rows do not
// cover, and refuses the import. One above seriesErrorWarn is reported.
const seriesErrorWarn, seriesErrorMax = 0.02, 0.1

// approximate fits all series for texts of that many tokens. The degrees fill the levels
// between two bootstraps.
func approximate(m *Model, seen *ranges, tokens int, t fitter) (*approximation, error) {
	inverse := func(x float64) float64 { return 1 / x }
	inverseRoot := func(x float64) float64 { return 1 / math.Sqrt(x+m.source.Epsilon) }
	absolute := func(float64) float64 { return 1 }
	a := &approximation{guards: t.guards}
	for i, r := range seen.layers {
		name, rough, fine, lanes := fmt.Sprintf("layer %d ", i), 31, 63, t.lanes
		if i == len(seen.layers)-1 {
			rough, fine, lanes = 63, 31, 1
		}
		var s layerSeries
		var sumMin float64
		s.rough, sumMin = t.fitInverse(name+"attention sums", rough, r.sum.doubled(), inverse, false,
			t.heads*lanes)
		s.exp = t.fit(name+"attention scores", 15, r.score.widened(),
			func(x float64) float64 { return exp(x / 2) },
			func(y float64) float64 { return max(y, sumMin) })
		// The slack covers the error of the bootstrap between the two inverses.
		least, most := 0.99*max(1-s.rough.Error, 1e-3), 1.01*(1+s.rough.Error)
		squares := interval{least * least / float64(tokens), most * most, true}.coarse()
		s.fine = t.fit(name+"softmax", fine, squares, inverse, math.Abs)
		s.attentionNorm, _ = t.fitInverse(name+"attention LayerNorm", 15, r.attentionNorm.doubled(),
			inverseRoot, true, lanes)
		s.activation = t.fit(name+"activation", 63, r.activation.widened(), m.activation, absolute)
		s.feedForwardNorm, _ = t.fitInverse(name+"output LayerNorm", 31, r.feedForwardNorm.doubled(),
			inverseRoot, true, lanes)
		a.layers = append(a.layers, s)
		a.all = append(a.all, s.exp.reported(), s.fine.reported(), s.attentionNorm.reported(),
			s.activation.reported(), s.feedForwardNorm.reported())
	}
	a.pooler = t.fit("pooler", 63, seen.pooler.widened(), tanh, absolute)
	a.all = append(a.all, a.pooler.reported())
	for _, s := range a.all {
		if !(s.Error <= seriesErrorMax) {
			return nil, refusef("its values vary too widely for one round: %s, and the limit is %g; "+
				"fine-tune it with a lower learning rate, or %s", s.describe(), seriesErrorMax, Alternative)
		}
	}
	return a, nil
}

func (s Series) describe() string {
	return fmt.Sprintf("the polynomial for the %s, from %.3g to %.3g, has an error of up to %.2g",
		s.Name, s.Low, s.High, s.Error)
}
