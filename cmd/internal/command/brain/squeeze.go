package brain

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

const squeezeLong = `Squeeze compiles a module's Programs as registration does, and then again with
each compiler pass disabled in turn. It prints the cost of every Plan in FHE
steps (transforms of one limb of degree 2^14), broken down by operation.

The counts come from the Plans alone, so they need no node and are the same on
every machine. Run times are specific to this machine. They are predicted for
one core from the counts and a short calibration; --measure also times real runs
on random operands.

Lossy passes run only if the manifest allows them. A separate table shows how
much they change the results on the model's calibration inputs.
docs/internals/compiler.md describes all passes.`

func newSqueeze(env *cli.Env) *cobra.Command {
	var (
		model, arguments, picture string
		without                   []string
		full, measure             bool
		keysMax                   int
	)

	c := &cobra.Command{
		Use:   "squeeze FILE.wasm",
		Short: "Show the cost of a Brain's Plans and each compiler pass's savings",
		Example: "  cerberus brain squeeze greeting.wasm\n" +
			"  cerberus brain squeeze greeting.wasm --report --svg plan.svg",
		Long: squeezeLong,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			passes, err := parsePasses(without)
			if err != nil {
				return err
			}
			if keysMax < 0 {
				return usage.Errorf("--keys-max is %d; it must not be negative", keysMax)
			}

			runs, err := estimate.NewRuns()
			if err != nil {
				return err
			}

			report, err := toolchain.Squeeze(c.Context(), toolchain.SqueezeOptions{
				Module: args[0], Model: model, Without: passes, RotationKeysMax: keysMax,
				Compiler: cli.CompilerCommand(),
				Time: func(p *fhe.Compiled) (toolchain.RunTime, error) {
					return timeOf(c.Context(), runs, p, measure)
				},
				Commit: commitmentOf,
			})
			if errors.Is(err, toolchain.ErrNoPlan) {
				return usage.Errorf("%v", err)
			}

			if err != nil {
				return fmt.Errorf("squeeze Brain: %w", err)
			}

			if c.Flags().Changed("args") {
				if err := pickPlan(report, arguments); err != nil {
					return err
				}
			}

			if picture != "" {
				if err := drawPlan(report, picture); err != nil {
					return err
				}
			}
			if env.JSON {
				return env.PrintJSON(report)
			}
			return env.Printf("%s", report.Text(full))
		},
	}

	f := c.Flags()
	f.StringVar(&model, "model", "", "model file (default: NAME.model next to the module)")
	f.StringVar(&arguments, "args", "", "show only the Plan for these public arguments: NAME=VALUE,…")
	f.StringSliceVar(&without, "without", nil, "compiler passes to disable")
	f.IntVar(&keysMax, "keys-max", 0, "maximum rotation keys per Plan (default: from the manifest)")
	f.BoolVar(&full, "report", false, "also print the Programs and Plans")
	f.BoolVar(&measure, "measure", false, "also measure the Plans' run time on this machine")
	f.StringVar(&picture, "svg", "", "draw the first Plan into this SVG file")
	return c
}

func parsePasses(names []string) ([]squeeze.Pass, error) {
	var out []squeeze.Pass
	all := slices.Concat(squeeze.Passes(), squeeze.LossyPasses())
	for _, name := range names {
		if !slices.Contains(all, squeeze.Pass(name)) {
			return nil, usage.Errorf("unknown pass %.40q; the passes are %v", name, all)
		}
		out = append(out, squeeze.Pass(name))
	}
	return out, nil
}

// pickPlan leaves the Plan of one combination of public arguments in a report.
func pickPlan(r *toolchain.SqueezeReport, args string) error {
	var have []string
	for _, p := range r.Plans {
		if p.Args == args {
			r.Plans = []toolchain.SqueezedPlan{p}
			return nil
		}
		have = append(have, fmt.Sprintf("%q", p.Args))
	}
	return usage.Errorf("there is no Plan for %.80q, only for %s", args, strings.Join(have, ", "))
}

func drawPlan(r *toolchain.SqueezeReport, path string) error {
	text, err := squeeze.Picture(r.Plans[0].Plan)
	if err == nil {
		err = os.WriteFile(path, []byte(text), 0o644) //nolint:gosec // a document
	}
	if err != nil {
		return fmt.Errorf("draw Plan: %w", err)
	}
	return nil
}

// measuredFor is how long the runs of one Plan are repeated.
const measuredFor = 300 * time.Millisecond

// timeOf predicts the time of a run, and measures it if that is asked for.
func timeOf(
	ctx context.Context, runs *estimate.Runs, c *fhe.Compiled, measure bool,
) (t toolchain.RunTime, err error) {
	took, err := runs.Predict(c.Plan)
	if err != nil {
		return t, err
	}

	t.RunUS = took.Microseconds()
	if measure {
		took, err = runs.Measure(ctx, c, measuredFor)
		t.MeasuredUS = took.Microseconds()
	}
	return t, err
}
