package network

import (
	"math"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/internal/learn"
)

// mixer generates client's vectors that resemble the rows. The polynomials are fitted to these
// mixtures and never to the rows themselves: a few hundred rows would be overfitted, and might be
// recovered from the result. The sequence is the same on every machine.
type mixer struct {
	rows   num.Grid
	slots  []inputs.Slot
	random *learn.Random
	// means and deviations describe each element. floors and ceilings are the values at which many
	// rows end, such as 0 for a count, and are infinite if there is none.
	means, deviations, floors, ceilings []float64
}

func newMixer(rows num.Grid, slots []inputs.Slot) *mixer {
	m := &mixer{rows: rows, slots: slots, random: learn.NewRandom(1)}
	m.means, m.deviations = num.Moments([]num.Grid{rows})
	for c := range rows.Cols {
		m.floors, m.ceilings = append(m.floors, -m.end(c, -1)), append(m.ceilings, m.end(c, 1))
	}
	return m
}

// end returns the largest value of sign times an element if several rows share it, or else +Inf.
func (m *mixer) end(element int, sign float64) float64 {
	const several = 4
	end := math.Inf(-1)
	count := 0
	for i := range m.rows.Rows {
		if v := sign * m.rows.Row(i)[element]; v > end {
			end = v
			count = 1
		} else if v == end {
			count++
		}
	}

	if count < several {
		return math.Inf(1)
	}
	return end
}

// next returns so many mixtures.
func (m *mixer) next(count int) num.Grid {
	out := num.NewGrid(count, m.rows.Cols)
	for i := range count {
		x := out.Row(i)
		m.combine(x)
		stretch := float64(m.signed() * stretchMax)
		noise := m.random.Float64() * noiseMax
		for c, v := range x {
			v += float64((v-m.means[c])*stretch) + float64(m.signed()*noise*m.deviations[c])
			x[c] = min(max(v, m.floors[c]), m.ceilings[c])
		}

		for c, s := range m.slots {
			if s.Kind == inputs.SlotSquare {
				x[c] = x[s.Of] * x[s.Of]
			}
		}
	}
	return out
}

// A mixture moves away from the mean or towards it by up to stretchMax, and each element gets noise
// of up to noiseMax standard deviations.
const (
	stretchMax = 0.25
	noiseMax   = 0.5
)

// combine sets x to a random row that is moved in one of three ways: some elements are taken from
// another row, it moves towards another row, or it moves by a part of the difference of two others.
func (m *mixer) combine(x []float64) {
	a := m.pick()
	b := m.pick()
	c := m.pick()
	way := m.random.Uint64() % 3
	share := m.random.Float64() / 2
	if way == 1 {
		c = a
	}

	for i, v := range a {
		switch {
		case way != 0:
			x[i] = v + float64(share*(b[i]-c[i]))
		case m.random.Float64() < share:
			x[i] = b[i]
		default:
			x[i] = v
		}
	}
}

func (m *mixer) pick() []float64 { return m.rows.Row(int(m.random.Uint64() % uint64(m.rows.Rows))) }

// signed returns a uniform number in [-1, 1).
func (m *mixer) signed() float64 { return 2*m.random.Float64() - 1 }
