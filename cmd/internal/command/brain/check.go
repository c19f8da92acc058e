package brain

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/forecast"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const checkLong = `Check runs the checks that a node runs when a module is registered. It needs no
node or network. If the module would be rejected, it lists every problem that it
can find, with the limit, the actual value, the byte offset and the fix.
Otherwise it reports what the module's Plans need: keys, client and node memory,
cost, precision, and whether verifying a proof is cheaper than recomputing.
For a language Brain it reports its graph, memory, and traffic per token.

Instead of a file, you can give a Brain's directory, which is built first, or
name a Brain that ships with cerberus, such as medical.

Check also runs the entry points on a sample request. With --request it shows
the log and the vectors; otherwise it generates a request from the manifest.

--data runs every row of a table without encryption, and compares the answers
with the expected column. An empty cell there means that the row must be
refused. A row fails if it is wrong, traps or overflows, or if the error of
encryption could make its decode fail.

With --request or --data, check repeats the runs in an interpreter, to detect
faults of the sandbox's compiler.

The exit status is 0 if the module would be accepted, 2 if it would not, and 1
if a row of --data fails or the interpreter gives another result.`

func newCheck(env *cli.Env) *cobra.Command {
	var request string
	var tolerance float64
	o := toolchain.CheckOptions{Advise: forecast.Attestation}
	c := &cobra.Command{
		Use:     "check (FILE.wasm | DIR | NAME)",
		Short:   "Validate a module and show the resources it needs",
		Example: "  cerberus brain check greeting.wasm --request '{\"features\": {\"age\": 60}}'",
		Long:    checkLong,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			o.Compiler = cli.CompilerCommand()
			if c.Flags().Changed("tolerance") {
				o.Tolerance = &tolerance
			}
			if o.Data == "" && (o.Label != "" || o.Tolerance != nil) || !(tolerance >= 0) {
				return usage.Errorf("--label and --tolerance need --data, and a tolerance cannot be negative")
			}

			if request != "" {
				var err error
				o.Request, err = input.ReadRequest(env.In, []string{request})
				if err != nil {
					return err
				}
			}

			module, remove, err := moduleOf(c.Context(), env, args[0], o.Model)
			if err != nil {
				return err
			}
			defer remove()
			o.Module = module

			p := cli.NewProgress(env)
			o.Progress = p.Step
			report, err := toolchain.Check(c.Context(), o)
			p.Done()
			if err != nil {
				return fmt.Errorf("check module: %w", err)
			}
			report.File = args[0]
			if err := printCheck(env, report); err != nil {
				return err
			}

			if report.Refused {
				return usage.Errorf("%s would be refused with %s", args[0], report.Reasons[0].Reason)
			}
			if t := report.Table; t != nil && t.Failed > 0 {
				return fmt.Errorf("%d of the %d rows of %s failed", t.Failed, t.Rows, o.Data)
			}
			return nil
		},
	}

	c.Flags().StringVar(&o.Model, "model", "", "model file (default: NAME.model next to the module)")
	c.Flags().StringVar(&request, "request", "",
		"sample request: JSON, @FILE, or - for standard input")
	c.Flags().StringVar(&o.Data, "data", "", "table to run without encryption")
	cli.AddDecimal(c, &o.Decimal)
	c.Flags().StringVar(&o.Label, "label", "",
		"expected column, or none (default: label, or an answer's number)")
	c.Flags().Float64Var(&tolerance, "tolerance", 0,
		"accepted error of a number (default: from the column's decimals)")
	return c
}

func printCheck(env *cli.Env, report *toolchain.CheckReport) error {
	if env.JSON {
		return env.PrintJSON(report)
	}
	return env.Printf("%s", report.Text())
}
