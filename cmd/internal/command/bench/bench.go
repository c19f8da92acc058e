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

const benchLong = `Bench measures this machine and prints each figure with its value, unit and
target, and a baseline from the same run. Without arguments it runs every area
except clients, gpu, import, language, sealed and study, which takes several
minutes. Progress goes to standard error. After a failure, the completed figures
are printed but not recorded.

docs/benchmarks lists the requirements and options of each area.`

// New returns the hidden command "cerberus bench".
func New(env *cli.Env) *cobra.Command {
	var o bench.Options
	var models []string
	c := &cobra.Command{
		Use:   "bench [" + strings.Join(bench.Areas(), "|") + "]...",
		Short: "Run benchmarks on this machine",
		Example: "  cerberus bench fhe\n" +
			"  cerberus bench --record docs/benchmarks",
		Long:      benchLong,
		Hidden:    true,
		ValidArgs: bench.Areas(),
		RunE: func(c *cobra.Command, args []string) error {
			o.Areas = args
			o.JSON = env.JSON
			o.Out = env.Out
			o.Now = time.Now
			for _, m := range models {
				source, gguf, _ := strings.Cut(m, "=")
				o.Models = append(o.Models, bench.Model{Source: source, GGUF: gguf})
			}

			o.Compiler = cli.CompilerCommand()
			if o.Compiler != nil {
				o.Program = o.Compiler[0]
			}

			o.Log = io.Discard
			if !env.Quiet {
				o.Log = env.Err
			}

			o.Home = env.Home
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
	flags.BoolVar(&o.Baseline, "baseline", false,
		"proofs: run the range-check circuit in the Brains' ring")
	flags.BoolVar(&o.Predict, "predict", false,
		"squeeze: compare predicted and measured times of random Programs")
	flags.BoolVar(&o.Block, "block", false, "squeeze: also measure the transformer block")
	flags.BoolVar(&o.Large, "large", false, "library, sealed: also measure the largest size")
	flags.StringVar(&o.Released, "released", "",
		"questions: binary of release 73d09b4 (default: built from the git history)")
	flags.StringArrayVar(&models, "model", nil,
		"language: hub name or directory (default: SmolLM2-135M-Instruct)")
	flags.IntVar(&o.Asks, "asks", 50,
		"node, library, clients, sealed: number of questions of each kind")
	flags.IntVar(&o.People, "people", 10_000, "study: number of people in the poll, or 0 for none")
	return c
}
