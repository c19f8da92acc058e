package bench

import (
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/bench"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const benchLong = `Bench measures this machine and prints each figure beside a baseline from the
same run. Without arguments it runs fhe and squeeze, which takes a few minutes.
Area gpu needs a GPU, and import needs the directory CERBERUS_MODELS, with
model.onnx and rows.csv in each subdirectory. Progress goes to standard error.
After a failure, the completed figures are printed but not recorded.`

// New returns the hidden command "cerberus bench".
func New(env *cli.Env) *cobra.Command {
	var o bench.Options
	c := &cobra.Command{
		Use:   "bench [" + strings.Join(bench.Areas(), "|") + "]...",
		Short: "Run benchmarks on this machine",
		Example: "  cerberus bench fhe\n" +
			"  cerberus bench --record results",
		Long:      benchLong,
		Hidden:    true,
		ValidArgs: bench.Areas(),
		RunE: func(c *cobra.Command, args []string) error {
			o.Areas = args
			o.JSON = env.JSON
			o.Out = env.Out
			o.Now = time.Now
			o.Compiler = cli.CompilerCommand()

			o.Log = io.Discard
			if !env.Quiet {
				o.Log = env.Err
			}

			err := bench.Run(c.Context(), o)
			if errors.Is(err, bench.ErrArea) {
				return usage.Wrap(err)
			}
			return err
		},
	}

	flags := c.Flags()
	flags.StringVar(&o.Brains, "brains", modules.DefaultDir(), "directory of built Brains")
	flags.StringVar(&o.Record, "record", "", "write results to AREA.json in this directory")
	flags.StringVar(&o.Profile, "cpuprofile", "", "write a CPU profile to this file")
	flags.BoolVar(&o.Block, "block", false, "squeeze: also measure the transformer block")
	return c
}
