package main

import (
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/bench"
)

const benchLong = `Measure this machine and print a table, or JSON with --json: figure, value, unit, what
the project asks of itself, and what the same run measured for comparison.

  cerberus bench fhe
  cerberus bench --record docs/benchmarks

Without an area every one but gpu and import is measured, which takes several minutes. Standard error tells each
figure as it is measured; what was measured before a failure is printed, but not recorded.

Area gpu needs a GPU and cerberus-gpu beside this program; it is experimental.

Area proofs compares with the usual way to prove a key switch, one circuit with a range check
for every coefficient, in a small ring; with --baseline in the ring of the Brains, whose setup
alone takes minutes and some gigabytes. It also verifies under js/wasm, with node, where there
are node, a go command and this program's source.

Area questions also starts nodes on the loopback interface, one of this program and one of release 73d09b4, and
compares how many attested answers they give for a second of processor time. The released program is that of
--released; without it, one is built from the history of this program's source, which takes minutes once.

Area squeeze measures the benchmark plugins/block with --block, which takes a go command, this
program's source, 8 GB of memory and several minutes.

Area import makes Brains of the trained models in the folder that the environment variable
CERBERUS_MODELS names. Each has a folder with model.onnx and rows.csv. It compares with what was published
for Concrete ML; docs/benchmarks/README.md says where.

Area library measures collections of 10,000 and 100,000 made-up passages; with --large a million,
too, which takes 4 GB of memory and several minutes.`

func newBench(g *globals) *cobra.Command {
	var o bench.Options
	c := &cobra.Command{
		Use:       "bench [" + strings.Join(bench.Areas(), "|") + "]...",
		Short:     "Measure this machine",
		Long:      benchLong,
		ValidArgs: bench.Areas(),
		RunE: func(c *cobra.Command, args []string) error {
			o.Areas, o.JSON, o.Out, o.Now = args, g.json, g.out, time.Now
			o.Compiler = compilerCommand()
			if o.Compiler != nil {
				o.Program = o.Compiler[0]
			}
			o.Log = io.Discard
			if !g.quiet {
				o.Log = g.err
			}
			err := bench.Run(c.Context(), o)
			if errors.Is(err, bench.ErrArea) {
				return usageError{err}
			}
			return err
		},
	}
	flags := c.Flags()
	flags.StringVar(&o.Brains, "brains", defaultBrains(), "folder of built Brains")
	flags.StringVar(&o.Record, "record", "", "write the figures to AREA.json in this folder")
	flags.StringVar(&o.Profile, "cpuprofile", "", "write a profile of the processor to this file")
	flags.BoolVar(&o.Baseline, "baseline", false,
		"area proofs: the range-check circuit in the ring of the Brains")
	flags.BoolVar(&o.Predict, "predict", false,
		"area squeeze: predicted against measured times of random Programs")
	flags.BoolVar(&o.Block, "block", false, "area squeeze: the transformer block, too")
	flags.BoolVar(&o.Large, "large", false, "area library: a million passages, too")
	flags.StringVar(&o.Released, "released", "",
		"area questions: program of release 73d09b4 to compare with (default: built from this program's history)")
	flags.IntVar(&o.Asks, "asks", 50, "questions of each kind in areas node and library")
	return c
}
