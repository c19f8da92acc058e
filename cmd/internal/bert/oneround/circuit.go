package oneround

import (
	"math"

	"github.com/cerberus-host/cerberus/internal/bert"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

const (
	// outputBound is the largest that a parameter set for bootstrapping allows.
	outputBound = 16
	// constantMax keeps the encoded constants within the width of such a set.
	constantMax = 256
)

// A circuit records the Program of a model. A layer has three bounds, where the compiler
// bootstraps: within the softmax, and after each LayerNorm.
type circuit struct {
	recorder
	bert.Layout

	model *Model
	// logitScale divides the logits, so that they stay within outputBound.
	logitScale float64
}

// A state holds normalised tokens, with feature f of token t in slot f*lanes + t. The next matrix
// applies the gain and bias of norm.
type state struct {
	vector

	lanes int
	norm  layerNorm
}

func newCircuit(m *Model, a *approximation, lanes, slots int) (*circuit, error) {
	s := m.source
	c := &circuit{model: m, Layout: bert.Layout{
		Lanes: lanes, Heads: ceilPower(s.Heads), Rows: max(ceilPower(s.HeadSize), lanes), Slots: slots,
	}}
	c.sealed = a.guards > 0
	width := ceilPower(s.Width)
	x := state{c.input(bert.InputText, width*lanes, c.stateBound()), lanes, m.norm}
	for i, l := range m.layers {
		if i < len(m.layers)-1 {
			x = c.attendAll(x, l, a.layers[i])
		} else {
			x = c.attendFirst(x, l, a.layers[i])
		}
		x = c.feedForward(x, l, a.layers[i])
	}
	pooled := c.affine(x.vector, m.pooler.after(x.norm).times(a.pooler.gain()), width, 1, nil)
	c.logitScale = logitScale(m.head, c.sealed)
	c.output(bert.Output,
		c.affine(c.series(pooled, a.pooler, 1), m.head.times(1/c.logitScale), len(m.head.rows), 1, nil))
	if c.sealed {
		c.output(face.Flag, c.flag(guardWeight(a.guards)))
	}
	if !(c.largest <= constantMax) {
		return nil, refusef("a scaled weight is %.3g, and the limit for one round is %d; %s", c.largest,
			constantMax, Alternative)
	}
	return c, nil
}

// logitScale returns the divisor that keeps the logits within outputBound. It is public, so a
// sealed Brain takes a power of two; one below 1 makes the rounding of its answers finer.
func logitScale(head dense, sealed bool) float64 {
	scale := 1.0 / outputBound
	for i, row := range head.rows {
		most := math.Abs(head.bias[i])
		for _, w := range row {
			most += math.Abs(w)
		}
		scale = max(scale, most*(1+seriesErrorMax)/outputBound)
	}
	if !sealed {
		return max(scale, 1)
	}
	_, exponent := math.Frexp(scale)
	return math.Ldexp(1, exponent)
}

// stateBound exceeds sqrt(width), the largest element of a normalised vector.
func (c *circuit) stateBound() int {
	return int(math.Ceil(1.4 * math.Sqrt(float64(c.model.source.Width))))
}

func (c *circuit) feedForward(x state, l layer, s layerSeries) state {
	up := l.up.after(x.norm).times(s.activation.gain())
	hidden := c.series(c.affine(x.vector, up, ceilPower(len(up.rows)), x.lanes, nil), s.activation, 1)
	return c.addAndNormalise(x, hidden, l.down, l.feedForwardNorm, s.feedForwardNorm)
}

// normGain scales a centred vector so that the sum of its squares is the argument of s.
func (c *circuit) normGain(s Series) float64 {
	return math.Sqrt(s.gain() / float64(c.model.source.Width))
}

// addAndNormalise returns the LayerNorm of x + d(y).
func (c *circuit) addAndNormalise(x state, y vector, d dense, n layerNorm, s Series) state {
	gain, rows, width := c.normGain(s), x.length/x.lanes, c.model.source.Width
	weigh := func(v vector, by float64, weights []float64) vector {
		return c.diagonals(v, v.length, diagonal{
			blocks: tabulate(rows, func(f int) float64 { return by * element(weights, f) }),
		})
	}
	residual := weigh(x.vector, gain, x.norm.gain)
	residual = c.add(residual, weigh(c.window(residual, x.lanes, x.length), -1/float64(width),
		indicator(rows, func(f int) bool { return f < width })))
	z := c.add(residual, c.affine(y, d.centred(x.norm.bias).times(gain), rows, x.lanes, nil))
	return c.normalise(z, x.lanes, n, s)
}

// normalise divides z, which is centred and scaled by normGain, by its standard deviation.
func (c *circuit) normalise(z vector, lanes int, n layerNorm, s Series) state {
	inverse := c.series(c.window(c.mul(z, z), lanes, z.length), s, 1/c.normGain(s))
	y := c.bound(c.mul(z, inverse), c.stateBound())
	if c.sealed {
		mean := diagonal{blocks: []float64{1 / float64(c.model.source.Width)}}
		c.guardNorm(c.window(c.diagonals(c.mul(y, y), y.length, mean), lanes, y.length), s, 1)
	}
	return state{y, lanes, n}
}
