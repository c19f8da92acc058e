package oneround

import "github.com/cerberus-host/cerberus/internal/bert"

// element returns v[i], or 0 for the padding beyond v.
func element(v []float64, i int) float64 {
	if i >= len(v) {
		return 0
	}
	return v[i]
}

func (d dense) weight(row, col int) float64 {
	if row >= len(d.rows) {
		return 0
	}
	return element(d.rows[row], col)
}

func newDense(rows, cols int, weight func(row, col int) float64, bias func(row int) float64) dense {
	d := dense{bias: tabulate(rows, bias)}
	for row := range rows {
		d.rows = append(d.rows, tabulate(cols, func(col int) float64 { return weight(row, col) }))
	}
	return d
}

func (d dense) times(by float64) dense {
	return newDense(len(d.rows), len(d.rows[0]),
		func(row, col int) float64 { return by * d.rows[row][col] },
		func(row int) float64 { return by * d.bias[row] })
}

// after returns the map that applies the gain and bias of n, and then d.
func (d dense) after(n layerNorm) dense {
	return newDense(len(d.rows), len(n.gain),
		func(row, col int) float64 { return d.rows[row][col] * n.gain[col] },
		func(row int) float64 { return d.bias[row] + dot(d.rows[row], n.bias) })
}

// centred returns the map that applies d, adds shift, and subtracts the mean of the result.
func (d dense) centred(shift []float64) dense {
	out, mean := d.times(1), make([]float64, len(d.rows[0]))
	for _, row := range d.rows {
		addScaled(mean, 1/float64(len(d.rows)), row)
	}
	for _, row := range out.rows {
		addScaled(row, -1, mean)
	}
	bert.Centre(addScaled(out.bias, 1, shift))
	return out
}

// affine applies d to every lane of x. The result has that many rows. If mask is not nil, it
// multiplies the lanes.
func (r *recorder) affine(x vector, d dense, rows, lanes int, mask []float64) vector {
	period, cols := ceilPower(rows), x.length/lanes
	list := make([]diagonal, min(period, cols))
	for k := range list {
		list[k] = diagonal{k * lanes, tabulate(max(period, cols), func(i int) float64 {
			return d.weight(i%period, (i+k)%cols)
		}), mask}
	}
	return r.add(r.diagonals(x, rows*lanes, list...),
		r.constant(tabulate(rows*lanes, func(i int) float64 {
			if mask != nil && mask[i%lanes] == 0 {
				return 0
			}
			return element(d.bias, i/lanes)
		})))
}

// compact applies d to a vector whose lanes are all equal, and returns a vector of one lane. Each
// lane computes other rows, so it takes few diagonals.
func (r *recorder) compact(x vector, d dense, lanes int) vector {
	rows := ceilPower(len(d.rows))
	list := make([]diagonal, max(rows/lanes, 1))
	for k := range list {
		list[k] = diagonal{offset: k * lanes, blocks: tabulate(x.length, func(i int) float64 {
			return d.weight(i%max(rows, lanes), (i/lanes+k)%(x.length/lanes))
		})}
	}
	return r.add(r.diagonals(x, rows, list...),
		r.constant(tabulate(rows, func(i int) float64 { return element(d.bias, i) })))
}
