package synthetic

// A grid has a number for each pair of values of two columns.
type grid [][]float64

func newGrid(rows, columns int) grid {
	g := make(grid, rows)
	for i := range g {
		g[i] = make([]float64, columns)
	}
	return g
}

// count sets the grid to the shares of the pairs of values in two columns.
func (g grid) count(first, second []uint16) {
	for _, row := range g {
		clear(row)
	}

	share := 1 / float64(len(first))
	for i, level := range first {
		g[level][second[i]] += share
	}
}

// scaleRows scales each row that is not empty to its total.
func (g grid) scaleRows(totals []float64) {
	for i, row := range g {
		normalise(row)
		for k := range row {
			row[k] *= totals[i]
		}
	}
}

// scaleColumns scales each column that is not empty to its total.
func (g grid) scaleColumns(totals []float64) {
	for k, total := range totals {
		sum := 0.0
		for _, row := range g {
			sum += row[k]
		}
		if sum == 0 {
			continue
		}
		for _, row := range g {
			row[k] *= total / sum
		}
	}
}

// normalise scales numbers that are not all zero to the sum 1.
func normalise(x []float64) {
	sum := 0.0
	for _, v := range x {
		sum += v
	}
	if sum == 0 {
		return
	}
	for i := range x {
		x[i] /= sum
	}
}
