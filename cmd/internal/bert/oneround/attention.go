package oneround

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/bert"
)

// products returns the number of products that give all scores. The slots hold several copies of
// the queries, keys and values, and each copy starts that many features after the one before.
func (c *circuit) products() int { return c.Rows * c.AttentionSlots() / c.Slots }

// feature returns the model's feature in block i of the lanes, or one beyond the last for padding.
// Surplus heads repeat real ones, which keeps their scores in range.
func (c *circuit) feature(i int) int {
	s, row := c.model.source, i/c.Heads
	if d := (row + row/c.Rows*c.products()) % c.Rows; d < s.HeadSize {
		return i%c.Heads%s.Heads*s.HeadSize + d
	}
	return s.Width
}

// split applies d to x, and arranges the result by heads in that many slots.
func (c *circuit) split(x state, d dense, slots int, mask []float64) vector {
	d, rows := d.after(x.norm), slots/c.Lanes
	return c.affine(x.vector, newDense(rows, len(d.rows),
		func(row, col int) float64 { return d.weight(c.feature(row), col) },
		func(row int) float64 { return element(d.bias, c.feature(row)) }), rows, c.Lanes, mask)
}

// merging returns d for an argument that is arranged by heads. It adds up the copies.
func (c *circuit) merging(d dense, slots int) dense {
	return newDense(len(d.rows), slots/c.Lanes, func(row, col int) float64 {
		if col%c.Heads >= c.model.source.Heads {
			return 0
		}
		return d.weight(row, c.feature(col))
	}, func(row int) float64 { return d.bias[row] })
}

func (c *circuit) scaledQuery(l layer, s layerSeries) dense {
	return l.query.times(s.exp.gain() / math.Sqrt(float64(c.model.source.HeadSize)))
}

// softmax returns two factors of the attention weights. total adds up over the keys.
func (c *circuit) softmax(
	scores vector, mask string, s layerSeries, total func(vector) vector,
) (weights, inverse vector) {
	u := c.mul(c.series(scores, s.exp, s.rough.gain()), c.input(mask, scores.length, 1))
	u = c.mul(u, c.series(total(u), s.rough, math.Sqrt(s.fine.gain())/s.rough.gain()))
	u = c.bound(u, 2) // the sum of the squares is about 2 at most
	if c.sealed {
		c.guardNorm(total(u), s.rough, math.Sqrt(s.fine.gain()))
	}
	weights = c.mul(u, u)
	return weights, c.series(total(weights), s.fine, 1/s.fine.gain())
}

// attendAll is the attention block for all tokens. In row d, lane t has the score of query t and
// key t-d.
func (c *circuit) attendAll(x state, l layer, s layerSeries) state {
	row := c.Heads * c.Lanes
	queries := c.split(x, c.scaledQuery(l, s), c.Slots, nil)
	keys := c.skew(c.split(x, l.key, c.Slots, nil), func(d int) int { return -d })
	var scores, context vector
	for _, turned := range slices.Backward(c.turns(keys)) {
		if scores.length > 0 {
			scores = c.rotate(scores, row)
		}
		scores = c.add(scores, c.mul(queries, turned))
	}
	weights, inverse := c.softmax(c.window(scores, c.AttentionSlots(), c.Slots), bert.InputSkewedMask,
		s, func(u vector) vector { return c.window(u, row, c.AttentionSlots()) })

	// The values have a level to spare, and two skews take far fewer diagonals than one.
	const fine = 7
	values, start := c.split(x, l.value, c.Slots, nil), 1-c.products()
	values = c.skew(values, func(d int) int { return (start - d) & fine })
	values = c.skew(values, func(d int) int { return (start - d) &^ fine })
	for _, turned := range slices.Backward(c.turns(values)) {
		if context.length > 0 {
			weights = c.rotate(weights, row)
		}
		context = c.add(context, c.mul(weights, turned))
	}
	return c.addAndNormalise(x, c.mul(context, inverse), c.merging(l.projection, c.Slots),
		l.attentionNorm, s.attentionNorm)
}

// within marks the lanes that a rotation by offset fills from their own block.
func (c *circuit) within(offset int) []float64 {
	return indicator(c.Lanes, func(t int) bool { return t+offset >= 0 && t+offset < c.Lanes })
}

// skew rotates the lanes of each row d to the left by distance(d).
func (c *circuit) skew(x vector, distance func(d int) int) vector {
	var list []diagonal
	for k := 1 - c.Lanes; k < c.Lanes; k++ {
		list = append(list, diagonal{k, indicator(x.length/c.Heads/c.Lanes, func(d int) bool {
			return (distance(d)-k)%c.Lanes == 0
		}), c.within(k)})
	}
	return c.diagonals(x, x.length, list...)
}

// turns returns x with its lanes rotated to the left by 0, 1 and so on, once for each product.
func (c *circuit) turns(x vector) []vector {
	out, one := []vector{x}, []float64{1}
	for k := 1; k < c.products(); k++ {
		x = c.rotate(x, 1)
		out = append(out, c.diagonals(x, x.length, diagonal{0, one, c.within(k)},
			diagonal{-c.Lanes, one, c.within(k - c.Lanes)}))
	}
	return out
}

// attendFirst is the attention block of the last layer. The classifier reads only the first token,
// so the result has one lane.
func (c *circuit) attendFirst(x state, l layer, s layerSeries) state {
	slots, first := c.AttentionSlots(), c.within(c.Lanes-1)
	// spread copies the first lane to the others, which must be zero.
	spread := func(v vector) vector { return c.window(c.rotate(v, 1-c.Lanes), 1, c.Lanes) }
	broadcast := func(v vector) vector {
		return spread(c.diagonals(v, v.length, diagonal{0, []float64{1}, first}))
	}
	total := func(v vector) vector { return broadcast(c.window(v, 1, c.Lanes)) }

	query := spread(c.split(x, c.scaledQuery(l, s), slots, first))
	scores := c.window(c.mul(query, c.split(x, l.key, slots, nil)), c.Heads*c.Lanes, slots)
	weights, inverse := c.softmax(scores, bert.InputMask, s, total)
	context := c.mul(total(c.mul(weights, c.split(x, l.value, slots, nil))), inverse)

	gain, width := c.normGain(s.attentionNorm), c.model.source.Width
	identity := dense{bias: make([]float64, width)}
	for f := range width {
		identity.rows = append(identity.rows, indicator(width, func(i int) bool { return i == f }))
	}
	part := func(v vector, d dense) vector {
		return c.compact(v, d.centred(identity.bias).times(gain), c.Lanes)
	}
	z := c.add(part(broadcast(x.vector), identity.after(x.norm)),
		part(context, c.merging(l.projection, slots)))
	return c.normalise(z, 1, l.attentionNorm, s.attentionNorm)
}
