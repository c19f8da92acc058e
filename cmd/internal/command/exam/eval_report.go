package exam

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

func printReport(env *cli.Env, r *client.EvalReport) error {
	score := fmt.Sprintf("accuracy plain      %.2f %%\naccuracy encrypted  %.2f %%\n"+
		"agreement           %.2f %%\n", 100*r.AccuracyPlain, 100*r.AccuracyEncrypted, 100*r.Agreement)
	if n := r.Number; n != nil {
		score = fmt.Sprintf(
			"errors of           %s\nmean, plain         %.6g\nmean, encrypted     %.6g\n"+
				"rms, plain          %.6g\nrms, encrypted      %.6g\nR2, plain           %.4f\n"+
				"R2, encrypted       %.4f\nplain or encrypted  differ by at most %.2g\n",
			n.Name, n.MeanErrorPlain, n.MeanErrorEncrypted, n.RMSErrorPlain, n.RMSErrorEncrypted,
			n.R2Plain, n.R2Encrypted, n.DifferenceMax)
	}

	if o := r.Original; o != nil && r.Number != nil {
		score += fmt.Sprintf("from the original   %.2g on average, at most %.2g\n", o.DifferenceMean,
			o.DifferenceMax)
	} else if o != nil {
		score += fmt.Sprintf("as the original     %.2f %% of %d rows\n", 100*o.AgreementEncrypted, o.Rows)
	}
	if r.Price != "" {
		score += fmt.Sprintf("price               %s units\n", r.Price)
	}

	err := env.Printf("rows                %d\n%supload, at most     %s\n", r.Rows, score,
		display.Kilobytes(r.UploadBytesMax))
	if err != nil {
		return err
	}

	if len(r.Refused) > 0 {
		if err := env.Printf("refused             %d\n", len(r.Refused)); err != nil {
			return err
		}
		for _, row := range r.Refused {
			if err := env.Printf("  line %d: %s\n", row.Line, display.Plain(row.Reason)); err != nil {
				return err
			}
		}
	}

	if len(r.Unanswered) > 0 {
		if err := env.Printf("never answered      %q\n", r.Unanswered); err != nil {
			return err
		}
	}

	if err := env.Printf("%-10s %10s %10s\n", "ms", "p50", "p95"); err != nil {
		return err
	}

	for _, p := range slices.Sorted(maps.Keys(r.Timings)) {
		if err := env.Printf("%-10s %10.2f %10.2f\n", p, r.Timings[p].P50, r.Timings[p].P95); err != nil {
			return err
		}
	}

	return nil
}
