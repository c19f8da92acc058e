package benchfile

import "fmt"

// Saving is what the compiler saves of a Program: FHE steps, time, and work of the prover. Ratios
// are those to the baseline, so that 0.5 is half.
type Saving struct {
	Program string `json:"program"`
	// Steps are counted from the Plans, in FHE steps: the baseline, the passes that only noise
	// tells apart from it, and all passes.
	StepsBaseline float64 `json:"steps_baseline"`
	StepsLossless float64 `json:"steps_lossless"`
	StepsAll      float64 `json:"steps_all"`
	// WallRatios are of the least times of a run on one core, in turns.
	WallRatioLossless float64 `json:"wall_ratio_lossless"`
	WallRatioAll      float64 `json:"wall_ratio_all"`
	// ErrorBits say that the root mean square error of decrypted values was 2^-ErrorBits.
	ErrorBitsBaseline float64 `json:"error_bits_baseline"`
	ErrorBitsLossless float64 `json:"error_bits_lossless"`
	// Wires are the polynomials that a prover of the run commits to, CommittedBits the widths of
	// their coefficients added up.
	WiresBaseline         int   `json:"wires_baseline"`
	WiresLossless         int   `json:"wires_lossless"`
	CommittedBitsBaseline int64 `json:"committed_bits_baseline"`
	CommittedBitsLossless int64 `json:"committed_bits_lossless"`
	// Passes say what each pass saves.
	Passes []PassSaving `json:"passes"`
}

// PassSaving is what one pass of the compiler saves: ratios to the baseline's steps and committed
// bits, with this pass alone and with all but this one.
type PassSaving struct {
	Pass             string  `json:"pass"`
	StepsAlone       float64 `json:"steps_alone"`
	StepsWithout     float64 `json:"steps_without"`
	CommittedAlone   float64 `json:"committed_alone"`
	CommittedWithout float64 `json:"committed_without"`
}

// String is the Program with what is left of its steps.
func (s Saving) String() string {
	return fmt.Sprintf("%s: %.3g of the steps", s.Program, s.StepsLossless/s.StepsBaseline)
}

func (s Saving) name() string { return s.Program }

func (s Saving) cells() []string {
	steps, committed := "steps with one pass, without it:", "committed bits:"
	for _, p := range s.Passes {
		steps += fmt.Sprintf(" %s %.2f %.2f", p.Pass, p.StepsAlone, p.StepsWithout)
		committed += fmt.Sprintf(" %s %.2f %.2f", p.Pass, p.CommittedAlone, p.CommittedWithout)
	}
	return []string{
		s.Program, fmt.Sprintf("%.5g steps", s.StepsBaseline),
		fmt.Sprintf("%.5g squeezed", s.StepsLossless),
		fmt.Sprintf("%.3f of the steps", s.StepsLossless/s.StepsBaseline),
		fmt.Sprintf("%.3f of the time", s.WallRatioLossless),
		fmt.Sprintf("error 2^%.1f, was 2^%.1f", -s.ErrorBitsLossless, -s.ErrorBitsBaseline),
		fmt.Sprintf("%d wires, were %d", s.WiresLossless, s.WiresBaseline),
		fmt.Sprintf("%.3f of the committed bits",
			float64(s.CommittedBitsLossless)/float64(s.CommittedBitsBaseline)),
		steps, committed,
	}
}

func (s Saving) rounded() Saving {
	for _, v := range []*float64{
		&s.StepsBaseline, &s.StepsLossless, &s.StepsAll, &s.WallRatioLossless, &s.WallRatioAll,
		&s.ErrorBitsBaseline, &s.ErrorBitsLossless,
	} {
		*v = rounded(*v)
	}
	for i := range s.Passes {
		p := &s.Passes[i]
		for _, v := range []*float64{
			&p.StepsAlone, &p.StepsWithout, &p.CommittedAlone, &p.CommittedWithout,
		} {
			*v = rounded(*v)
		}
	}
	return s
}
