package study

import (
	"math"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/internal/study/privacy"
)

const (
	// noisyCountMax bounds the size of one site's cell. The noise is far smaller than the rows.
	noisyCountMax = 2 * RowsMax
	// noiseShareMax is the ratio of the noise to the mean cell above which pairs of columns were
	// reproduced no better than by chance. It is a rule of thumb from three public tables.
	noiseShareMax = 0.25
)

// Privacy describes the noise in the results of a private study.
type Privacy struct {
	Epsilon float64 `json:"epsilon"`
	Delta   float64 `json:"delta"`
	// Mechanism is the noise of each site.
	privacy.Mechanism

	// SD is the standard deviation of the noise of all sites in one cell.
	SD float64 `json:"sd"`
	// MeanCell is the mean number of rows in a cell, and TooNoisy reports that SD exceeds a quarter
	// of it.
	MeanCell float64 `json:"mean_cell"`
	TooNoisy bool    `json:"too_noisy"`
	// RareValues are in the order of the study file. There can be some even without TooNoisy.
	RareValues []RareValue `json:"rare_values,omitempty"`
	// AssumedSites, in a rehearsal that lacks some tables, is the number of sites for which TooNoisy
	// and RareValues were decided. The other sites are taken to be as large as the rehearsed ones.
	AssumedSites int `json:"assumed_sites,omitempty"`
}

// Mechanism returns the noise that each site of a private study adds. It follows from the analyses
// and the epsilon alone: a table that is declared twice counts twice.
func (s *Study) Mechanism() privacy.Mechanism {
	return privacy.Calibrate(s.Epsilon, len(s.Analyses))
}

// Protect returns the vector that a site contributes for its sums. In a private study, each call
// draws new noise for every cell, so a site must release only one result of it.
func (s *Study) Protect(sums fr.Vector) fr.Vector {
	if !s.Private() {
		return sums
	}

	noisy := appendCounts(nil, s.Mechanism().Noise(len(sums))...)
	noisy.Add(noisy, sums)
	return noisy
}

// signedCount returns an element as an integer, and whether its size is at most limit.
func signedCount(e fr.Element, limit int64) (int64, bool) {
	if n, ok := count(e, limit); ok {
		return n, true
	}
	n, ok := count(*e.Neg(&e), limit)
	return -n, ok
}

func (s *Study) solvePrivate(sum fr.Vector, sites int) (*Results, error) {
	r := &Results{Contributors: sites}

	// Each table's total estimates the rows, with a variance that is proportional to its cells.
	var weighted, weights float64
	for _, a := range s.Analyses {
		result, total := newResult(a), int64(0)
		for cell := range s.cells(a.On) {
			n, ok := signedCount(sum[cell], int64(sites)*noisyCountMax)
			if !ok {
				return nil, impossible(a, "a count is too large")
			}
			result.Cells = append(result.Cells, Cell{Values: s.cellValues(a.On, cell), Count: n})
			total += n
		}

		sum = sum[len(result.Cells):]
		weighted += float64(total) / float64(len(result.Cells))
		weights += 1 / float64(len(result.Cells))
		r.Analyses = append(r.Analyses, result)
	}

	r.Rows = max(0, int64(math.Round(weighted/weights)))
	r.Privacy = s.describeNoise(r, 1, sites)
	return r, nil
}

// describeNoise compares the noise of some sites with counts that are multiplied by scale.
func (s *Study) describeNoise(counts *Results, scale float64, sites int) *Privacy {
	p := &Privacy{Epsilon: s.Epsilon, Delta: privacy.Delta, Mechanism: s.Mechanism()}
	p.SD = math.Sqrt(float64(sites) * float64(p.Variance))
	p.MeanCell = scale * float64(counts.Rows) * float64(p.Tables) / float64(s.Len())
	p.TooNoisy = p.SD > noiseShareMax*p.MeanCell
	p.RareValues = s.rareValues(counts, scale, p.SD)
	return p
}

// rehearsePrivate is [Study.Rehearse] for a private study. pooled has the counts without noise.
func (s *Study) rehearsePrivate(tables []*Table) (joint, pooled *Results, err error) {
	noisy, exact := make(fr.Vector, s.Len()), make(fr.Vector, s.Len())
	for _, t := range tables {
		sums := appendCounts(nil, t.tallies...)
		exact.Add(exact, sums)
		noisy.Add(noisy, s.Protect(sums))
	}

	if joint, err = s.solvePrivate(noisy, len(tables)); err != nil {
		return nil, nil, err
	}
	if pooled, err = s.solvePrivate(exact, len(tables)); err != nil {
		return nil, nil, err
	}
	pooled.Privacy = nil

	// The verdict must not vary with this rehearsal's noise, and is for all sites of the study.
	joint.Privacy = s.describeNoise(pooled, 1, len(tables))
	if sites := max(len(s.Sites), SitesMin); sites > len(tables) {
		whole := s.describeNoise(pooled, float64(sites)/float64(len(tables)), sites)
		joint.Privacy.TooNoisy = whole.TooNoisy
		joint.Privacy.RareValues = whole.RareValues
		joint.Privacy.AssumedSites = sites
	}
	return joint, pooled, nil
}
