package synthetic

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/learn"
)

const (
	// chains is the number of rows that are resampled together.
	chains = 5000
	// fitSweeps is the number of times that the fit resamples every cell, and gapSweeps that between
	// two batches of a table.
	fitSweeps, gapSweeps = 150, 5
	// stepMax is the share of a log ratio that one update adds to a weight.
	stepMax = 0.3
)

// A model is a log-linear distribution: the logarithm of a row's probability is, up to a constant,
// the sum of a weight for each of its values and one for each of its pairs of values.
type model struct {
	*target

	// own has the weights of each column's values, and joint those of each pair.
	own   [][]float64
	joint []grid
	// state has the rows of the Gibbs chains, by column.
	state  [][]uint16
	random *learn.Random
}

// newModel returns the model of independent columns.
func newModel(t *target) *model {
	m := &model{target: t, random: learn.NewRandom(1)}
	for _, c := range t.columns {
		var weights []float64
		for _, share := range c.Released {
			weights = append(weights, math.Log(share))
		}
		m.own = append(m.own, weights)
		m.state = append(m.state, make([]uint16, chains))
	}

	for _, p := range t.pairs {
		m.joint = append(m.joint, newGrid(len(p.shares), len(p.shares[0])))
	}
	for j := range m.state {
		m.resample(j)
	}
	return m
}

// fit finds the weights by stochastic approximation. After each column of the chains is resampled,
// its weights move by a share of the log ratio between the target and the chains. That is iterative
// proportional fitting, with the chains in place of the intractable marginals. The steps shrink to
// zero in the second half, which averages out the chains' own noise.
func (m *model) fit() {
	for sweep := range fitSweeps {
		step := stepMax * min(1, 2*(1-float64(sweep)/fitSweeps))
		for j := range m.state {
			m.resample(j)
			m.update(j, step)
		}
	}
}

// resample draws column j of every chain from its distribution given the other columns.
func (m *model) resample(j int) {
	// Each neighbour's weights have a row for each of its values.
	type neighbour struct {
		levels  []uint16
		weights grid
	}
	var neighbours []neighbour
	for i, p := range m.pairs {
		switch j {
		case p.a:
			neighbours = append(neighbours, neighbour{m.state[p.b], transposed(m.joint[i])})
		case p.b:
			neighbours = append(neighbours, neighbour{m.state[p.a], m.joint[i]})
		}
	}

	scores := make([]float64, len(m.own[j]))
	for chain := range chains {
		copy(scores, m.own[j])
		for _, n := range neighbours {
			for level, weight := range n.weights[n.levels[chain]] {
				scores[level] += weight
			}
		}
		learn.Softmax(scores)

		level, rest := 0, m.random.Float64()
		for ; level < len(scores)-1 && rest >= scores[level]; level++ {
			rest -= scores[level]
		}
		m.state[j][chain] = uint16(level)
	}
}

func transposed(g grid) grid {
	t := newGrid(len(g[0]), len(g))
	for i, row := range g {
		for k, v := range row {
			t[k][i] = v
		}
	}
	return t
}

// update moves the weights of column j and of its pairs towards the target.
func (m *model) update(j int, step float64) {
	const prior = 0.5 / chains
	seen := slices.Repeat([]float64{prior}, len(m.own[j]))
	for _, level := range m.state[j] {
		seen[level] += 1.0 / chains
	}
	for level, share := range m.columns[j].Released {
		m.own[j][level] += step * math.Log((share+prior)/seen[level])
	}

	// The slack keeps a cell that is smaller than the noise from getting a large weight.
	slack := 2.0/chains + m.noise
	for i, p := range m.pairs {
		if p.a != j && p.b != j {
			continue
		}

		// With the target's margins, a pair's weights do not repeat the correction of the columns' own.
		both := newGrid(len(p.shares), len(p.shares[0]))
		both.count(m.state[p.a], m.state[p.b])
		both.scaleRows(m.columns[p.a].Released)
		both.scaleColumns(m.columns[p.b].Released)

		for a, row := range m.joint[i] {
			for b := range row {
				row[b] += step / 2 * math.Log((p.shares[a][b]+slack)/(both[a][b]+slack))
			}
		}
	}
}

// sample returns rows by column. They are the chains' states, some sweeps apart.
func (m *model) sample(rows int) [][]uint16 {
	levels := make([][]uint16, len(m.state))
	for left := rows; ; {
		for j, column := range m.state {
			levels[j] = append(levels[j], column[:min(left, chains)]...)
		}
		left -= chains
		if left <= 0 {
			return levels
		}

		for range gapSweeps {
			for j := range m.state {
				m.resample(j)
			}
		}
	}
}
