package brain

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const buildLong = `Build compiles a Brain's directory into NAME.wasm and NAME.model. The same
sources produce the same bytes, unless the Brain is sealed. The tools that it
needs depend on the contents of the directory:

  Go      A main package with go.mod and manifest.json, as "cerberus brain new"
          creates. Needs the go command, but no network. Code that uses the
          package calc has no manifest: build plans it, and keeps what it has
          chosen in choices.json until the sources change.
  Rust    A Cargo.toml. Needs cargo with the target wasm32-unknown-unknown.
  C       Files named *.c. Needs clang with lld.
  Recipe  A recipe.txt, as "cerberus brain import" creates. Needs no compiler.

If the manifest has no "params", build chooses the smallest parameter set that
passes. It warns if rounded constants or fitted series exceed the tolerance.

For a sealed Brain with code, build warns of every value that can overflow. If
none can, it adds blocks, which make tables much faster. If the manifest names
a file of rules, build makes the model from it and generates rules_gen.*.

--garbled (experimental) lets members answer single rows of rules and other
sealed exact trees with a garbled program. Build prints its gain and its risks;
see docs/reference/garbled.md. The directory of an import keeps the import's
choice, unless you pass --garbled or --garbled=false.

A recipe is embedded in a guest module that ships with cerberus. If report.json
names a guest, later versions of cerberus build the same module. --new-guest
switches to the current guest and records it in report.json. It first compares
both guests in plaintext, on the rows of --data or on generated requests, and
writes nothing if an answer differs.

For any other language, compile the module yourself and pass it with --module.
Build embeds the manifest, and the texts of an about.json next to the manifest,
and runs the same checks.

The manifest of a language Brain names safetensors, which build quantises into
NAME.model. docs/reference/language.md has an example.`

func newBuild(env *cli.Env) *cobra.Command {
	var o toolchain.BuildOptions
	var garbled bool
	c := &cobra.Command{
		Use:   "build (DIR | --module FILE.wasm --manifest FILE.json)",
		Short: "Compile a Brain into NAME.wasm and NAME.model",
		Long:  buildLong,
		Example: "  cerberus brain build greeting\n" +
			"  cerberus brain build --module target/scorer.wasm --manifest manifest.json -o scorer.wasm",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 1 {
				o.Dir = args[0]
			}
			if (o.Dir == "") == (o.Module == "") || (o.Module == "") != (o.Manifest == "") {
				return usage.Errorf("specify either a Brain's directory, or both --module and --manifest")
			}
			if o.Data != "" && !o.NewGuest {
				return usage.Errorf("--data requires --new-guest: its rows are used to compare the two guests")
			}

			if c.Flags().Changed("garbled") {
				o.Garbled = &garbled
			}

			o.Compiler = cli.CompilerCommand()
			p := cli.NewProgress(env)
			o.Progress = p.Step
			built, err := toolchain.Build(c.Context(), o)
			p.Done()
			if err != nil {
				return fmt.Errorf("build Brain: %w", err)
			}

			if env.JSON {
				return env.PrintJSON(built)
			}
			return printBuilt(env, built)
		},
	}

	c.Flags().StringVarP(&o.Out, "out", "o", ".", "output directory, or a file name ending in .wasm")
	c.Flags().StringVar(&o.Module, "module", "", "prebuilt module to use instead of a directory")
	c.Flags().StringVar(&o.Manifest, "manifest", "", "manifest file for --module")
	c.Flags().BoolVar(&o.NewGuest, "new-guest", false,
		"build a recipe with the current guest, not the one in report.json")
	c.Flags().BoolVar(&o.NoBlocks, "no-blocks", false,
		"omit the blocks of a sealed Brain, which saves its members memory")
	c.Flags().BoolVar(&garbled, "garbled", false,
		"for sealed exact trees: allow fast garbled rows, which are not post-quantum (experimental)")
	c.Flags().StringVar(&o.Data, "data", "",
		"rows on which --new-guest compares answers, in the format of eval")
	cli.AddDecimal(c, &o.Decimal)
	return c
}

func printBuilt(env *cli.Env, built *toolchain.Built) error {
	err := env.Printf("%s\n  module %s  %d bytes\n", built.ModulePath, built.Module,
		built.ModuleBytes)
	if built.Language != nil {
		err = errors.Join(err, env.Printf("\n%s", toolchain.CostText(*built.Language)))
	}
	for _, p := range built.Programs {
		if p.Bootstraps > 0 {
			err = errors.Join(err, env.Printf("  Plan %s, bootstraps: %d\n", p.Plan.Short(), p.Bootstraps))
		}
	}
	for i, rows := range built.BlockRows {
		err = errors.Join(err, env.Printf("  %sblocks of %d rows\n", []string{"", "long "}[i], rows))
	}
	for _, accuracy := range built.Accuracy {
		err = errors.Join(err, env.Printf("  accuracy: %s\n", display.Plain(accuracy.String())))
	}
	for _, table := range built.Tables {
		err = errors.Join(err, env.Printf("  tables: %s\n", display.Plain(table.String())))
	}
	for _, warning := range built.Warnings {
		err = errors.Join(err, env.Printf("  warning: %s\n", display.Plain(warning)))
	}
	for _, note := range built.Notes {
		err = errors.Join(err, env.Printf("  note: %s\n", display.Plain(note)))
	}
	for _, text := range built.Garbled.Lines() {
		err = errors.Join(err, env.Printf("  garbling: %s\n", text))
	}

	if built.Sealed {
		err = errors.Join(err, env.Printf("  %s is secret\nnext:  cerberus seal publish %s\n",
			built.ModelPath, built.ModulePath))
	}
	return err
}
