package main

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
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

const squeezeLong = `Squeeze compiles the Programs of a module as a registration does, and once more without each
pass of the compiler. It prints what every Plan costs, in FHE steps (transforms of a limb of
degree 2^14) and in what they are made of. The numbers are counted from the Plans: no node is
asked, and everybody counts the same. Only the time of a run is this machine's: predicted for one
core from those counts and a short measurement, and with --measure also taken from runs on random
operands. docs/SQUEEZING.md says what the passes do. Passes that change results run only if the
manifest allows a loss; they have a table of their own, with how far they change the results of the
model's calibration inputs.

The model, if the manifest names one, lies beside the module as NAME.model.`

func newBrainSqueeze(g *globals) *cobra.Command {
	var (
		model, arguments, picture string
		without                   []string
		full, measure             bool
		keysMax                   int
	)
	c := &cobra.Command{
		Use:   "squeeze FILE.wasm",
		Short: "Say what a Brain's Plans cost, and what each pass of the compiler saves",
		Long:  squeezeLong,
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			passes, err := parsePasses(without)
			if err != nil {
				return err
			}
			if keysMax < 0 {
				return usagef("--keys-max is %d; it is a number of keys", keysMax)
			}
			runs, err := estimate.NewRuns()
			if err != nil {
				return err
			}
			report, err := toolchain.Squeeze(c.Context(), toolchain.SqueezeOptions{
				Module: args[0], Model: model, Without: passes, RotationKeysMax: keysMax,
				Compiler: compilerCommand(),
				Time: func(p *fhe.Compiled) (toolchain.RunTime, error) {
					return timeOf(c.Context(), runs, p, measure)
				},
				Commit: commitmentOf,
			})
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
			if g.json {
				return g.printJSON(report)
			}
			return g.printf("%s", report.Text(full))
		},
	}
	f := c.Flags()
	f.StringVar(&model, "model", "", "model blob (default: beside the module)")
	f.StringVar(&arguments, "args", "", "only for these public arguments, as NAME=VALUE,…")
	f.StringSliceVar(&without, "without", nil, "passes to leave out")
	f.IntVar(&keysMax, "keys-max", 0, "rotation keys that a Plan may need (default: the manifest's)")
	f.BoolVar(&full, "report", false, "print Programs and Plans too")
	f.BoolVar(&measure, "measure", false, "run the Plans on this machine, beside what is predicted")
	f.StringVar(&picture, "svg", "", "file to draw the first Plan into")
	return c
}

func parsePasses(names []string) ([]squeeze.Pass, error) {
	var out []squeeze.Pass
	all := slices.Concat(squeeze.Passes(), squeeze.LossyPasses())
	for _, name := range names {
		if !slices.Contains(all, squeeze.Pass(name)) {
			return nil, usagef("%.40q is none of the passes %v", name, all)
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
	return usagef("there is no Plan for %.80q, only for %s", args, strings.Join(have, ", "))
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

// commitmentOf counts what the prover of a Plan commits to.
func commitmentOf(plan *fhe.Plan) (*toolchain.Commitment, error) {
	s, err := identity.Build(plan, identity.Options{})
	if errors.Is(err, identity.ErrBound) {
		return nil, nil //nolint:nilnil // nil says that the Plan cannot be proven
	}
	if err != nil {
		return nil, err
	}
	wires, committed := s.Committed()
	return &toolchain.Commitment{Wires: wires, Bits: committed, ProveUS: s.ProveMicros()}, nil
}
