package main

import (
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/bench"
)

const benchLong = `Bench measures this machine and prints each figure with its value, unit and
target, and a baseline from the same run. Without arguments it runs every area
except clients, gpu, import, language, sealed and study, which takes several
minutes. Progress goes to standard error. After a failure, the completed figures
are printed but not recorded.

Some areas have further options or requirements:

  clients    Compares the pipe, Python and Node with Go. Needs Go, Node.js, the
             cerberus source after "npm ci && npx tsc" in node, and a Python
             with pandas: python3, or the one that $CERBERUS_PYTHON names.
  gpu        Experimental. Needs a GPU, and cerberus-gpu next to this binary.
  import     Imports the trained models in the directory $CERBERUS_MODELS, each
             a subdirectory with model.onnx and rows.csv. Compares with the
             published results of Concrete ML; see docs/benchmarks/README.md.
  language   Starts a loopback node with each --model, and chats with it over
             TLS. MODEL=FILE.gguf also measures that file with llama-bench,
             which comes with llama.cpp.
  library    Measures 10,000 and 100,000 synthetic passages. --large adds a
             million, which takes 4 GB of memory and several minutes. Also
             measures the default encoders, which it downloads once (570 MB),
             beside onnxruntime if $CERBERUS_PYTHON names a Python that has
             onnxruntime, tokenizers and huggingface_hub. $CERBERUS_MANUALS adds
             search quality; see docs/benchmarks/README.md.
  proofs     Compares with the usual proof of a key switch, one circuit with a
             range check per coefficient, in a small ring. --baseline uses the
             Brains' ring, whose setup takes minutes and gigabytes of memory.
             Also verifies under js/wasm if Node.js, Go and the cerberus source
             are available.
  questions  Starts loopback nodes of this binary and of release 73d09b4, and
             compares their attested answers per CPU second. Without --released
             it builds that release from the git history, which takes minutes
             the first time.
  sealed     Experimental. Starts a loopback node and asks a sealed list of a
             million entries, most of them random fillers. --large adds ten
             million, which takes 3 GB of memory. $CERBERUS_SANCTIONS, a
             directory with the US Treasury's sdn.csv and alt.csv, adds the
             names that the rule alike finds. $CERBERUS_MODELS adds the models
             of the area import as sealed Brains.
  squeeze    --block adds the benchmark plugins/block, which needs Go, the
             cerberus source, 8 GB of memory and several minutes.
  study      Experimental. Runs studies of sites and of people on synthetic
             data. Compares with statsmodels if $CERBERUS_PYTHON names a Python
             that has it.`

func newBench(g *globals) *cobra.Command {
	var o bench.Options
	var models []string
	c := &cobra.Command{
		Use:   "bench [" + strings.Join(bench.Areas(), "|") + "]...",
		Short: "Run benchmarks on this machine",
		Example: "  cerberus bench fhe\n" +
			"  cerberus bench --record docs/benchmarks",
		Long:      benchLong,
		ValidArgs: bench.Areas(),
		RunE: func(c *cobra.Command, args []string) error {
			o.Areas, o.JSON, o.Out, o.Now = args, g.json, g.out, time.Now
			for _, m := range models {
				source, gguf, _ := strings.Cut(m, "=")
				o.Models = append(o.Models, bench.Model{Source: source, GGUF: gguf})
			}
			o.Compiler = compilerCommand()
			if o.Compiler != nil {
				o.Program = o.Compiler[0]
			}
			o.Log = io.Discard
			if !g.quiet {
				o.Log = g.err
			}
			o.Home = g.home
			err := bench.Run(c.Context(), o)
			if errors.Is(err, bench.ErrArea) {
				return usageError{err}
			}
			return err
		},
	}
	flags := c.Flags()
	flags.StringVar(&o.Brains, "brains", defaultBrains(), "directory of built Brains")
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
