package examine

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
)

const (
	boundsConfidence = 0.999
)

func (e *examination) bounds(r *report.Report) report.Bounds {
	b := report.Bounds{
		Confidence: boundsConfidence, Refused: num.UpperShare(r.Refused, r.HeldOut, boundsConfidence),
		Beyond: num.UpperShare(0, r.Same.Rows, boundsConfidence), Errors: make(map[string]float64),
	}

	if e.Labels != nil {
		b.Differ = num.UpperShare(r.Same.Differ, r.Same.Rows, boundsConfidence)
	}

	largest := e.Original.Largest()
	for c, n := range r.Same.Numbers {
		size := largest[c]
		if e.Labels != nil {
			size = slices.Max(largest)
		}
		b.Errors[n.Name] = num.RoundUp(n.Largest + draft.NoiseDeviations*e.noise[c] +
			judge.Float32Error*size)
	}

	return b
}

// refusedUsual is the share of refused rows above which the report warns.
const refusedUsual = 0.05

// verdict refuses a Brain that misses a limit by more than chance explains, and warns of a smaller
// miss.
func verdict(r *report.Report) error {
	switch {
	case r.Same.Missed():
		return r.Same.Refusal(judge.NumberMargin)
	case r.All.Missed():
		return r.All.Refusal(judge.NumberMargin)
	case r.Same.Excess() > 1:
		r.Warnings = append(r.Warnings, r.Same.Refusal(1).What+
			"; chance can explain that on so few rows, and more rows would tell")
	}
	if float64(r.Refused) > refusedUsual*float64(r.HeldOut) {
		r.Warnings = append(r.Warnings, "clients will refuse many ordinary requests; more rows give "+
			"the Brain wider ranges")
	}
	return nil
}
