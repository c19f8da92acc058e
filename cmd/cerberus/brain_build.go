package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
)

const buildLong = `Build compiles a Brain's folder into NAME.wasm and NAME.model: a Go package main with a go.mod
and a manifest.json, such as "cerberus brain new" makes. It takes the go command and no network. The
same sources give the same bytes.

A folder with a recipe.txt in place of Go code takes no go command: the module is a guest that is
part of this program, with the recipe in it. If a report.json there names a guest, later versions of
this program build the same module. --new-guest takes today's guest, and names it there. It compares
the answers of both first, without encryption: to rows that you give with --data, or to requests that
it makes up. If one differs, nothing is written.

Folders with a Cargo.toml or with C files are built, too. They take cargo with the target
wasm32-unknown-unknown, or clang with lld.

A module of another language is given with --module: build puts its manifest into it, with the texts
of an about.json beside the manifest, and checks it in the same way.`

func newBrainBuild(g *globals) *cobra.Command {
	var o toolchain.BuildOptions
	c := &cobra.Command{
		Use:   "build (DIR | --module FILE.wasm --manifest FILE.json)",
		Short: "Compile a Brain's folder into NAME.wasm and NAME.model, reproducibly",
		Long:  buildLong,
		Example: "  cerberus brain build greeting\n" +
			"  cerberus brain build --module target/scorer.wasm --manifest manifest.json -o scorer.wasm",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 1 {
				o.Dir = args[0]
			}
			if (o.Dir == "") == (o.Module == "") || (o.Module == "") != (o.Manifest == "") {
				return usagef("name a Brain's folder, or a module with --module and its manifest with " +
					"--manifest")
			}
			if o.Data != "" && !o.NewGuest {
				return usagef("--data is for --new-guest: it has the rows that both guests are asked")
			}
			o.Compiler = compilerCommand()
			built, err := toolchain.Build(c.Context(), o)
			if err != nil {
				return fmt.Errorf("build Brain: %w", err)
			}
			if g.json {
				return g.printJSON(built)
			}
			err = g.printf("%s\n  module %s  %d bytes\n", built.ModulePath, built.Module,
				built.ModuleBytes)
			for _, note := range built.Notes {
				err = errors.Join(err, g.printf("  note: %s\n", plain(note)))
			}
			return err
		},
	}
	c.Flags().StringVarP(&o.Out, "out", "o", ".", "folder to write to, or a name that ends in .wasm")
	c.Flags().StringVar(&o.Module, "module", "", "module of any language, in place of a folder")
	c.Flags().StringVar(&o.Manifest, "manifest", "", "manifest for --module")
	c.Flags().BoolVar(&o.NewGuest, "new-guest", false,
		"for a recipe: take today's guest, not the one that report.json names")
	c.Flags().StringVar(&o.Data, "data", "", "for --new-guest: rows to compare the answers on, as for eval")
	return c
}
