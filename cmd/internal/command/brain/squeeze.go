package brain

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/forecast"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

const squeezeLong = `Squeeze compiles a module's Programs as registration does, and then again with
each compiler pass disabled in turn. It prints the cost of every Plan in FHE
steps (transforms of one limb of degree 2^14), broken down by operation.

Instead of a file, you can give a Brain's directory, which is built first, or
name a Brain that ships with cerberus, such as medical.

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
		Use:   "squeeze (FILE.wasm | DIR | NAME)",
		Short: "Show the cost of a Brain's Plans and each compiler pass's savings",
		Example: "  cerberus brain squeeze medical\n" +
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

			module, remove, err := moduleOf(c.Context(), env, args[0], model)
			if err != nil {
				return err
			}
			defer remove()

			runs, err := estimate.NewRuns()
			if err != nil {
				return err
			}

			report, err := toolchain.Squeeze(c.Context(), toolchain.SqueezeOptions{
				Module: module, Model: model, Without: passes, RotationKeysMax: keysMax,
				Compiler: cli.CompilerCommand(),
				Time: func(p *fhe.Compiled) (toolchain.RunTime, error) {
					return forecast.RunTime(c.Context(), runs, p, measure)
				},
				Commit: forecast.Commitment,
			})
			if errors.Is(err, toolchain.ErrNoPlan) {
				return usage.Errorf("%v", err)
			}
			if err != nil {
				return fmt.Errorf("squeeze Brain: %w", err)
			}
			report.File = args[0]

			if c.Flags().Changed("args") {
				if err := report.Select(arguments); err != nil {
					return usage.Wrap(err)
				}
			}

			if picture != "" {
				if err := report.Draw(picture); err != nil {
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
