package main

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
)

const newLong = `New creates a directory with a small working Brain, its test, and a copy of the
SDK, so that it builds without a network. The Brain is the same in every
language.`

func newBrainNew(g *globals) *cobra.Command {
	var lang string
	c := &cobra.Command{
		Use:     "new DIR",
		Short:   "Create a Brain from a template",
		Long:    newLong,
		Example: "  cerberus brain new greeting\n  cerberus brain new greeting --lang rust",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			language, err := toolchain.ParseLanguage(lang)
			if err != nil {
				return usageError{err}
			}
			if err := toolchain.Create(args[0], language); err != nil {
				return usageError{err}
			}
			if g.json {
				return g.printJSON(map[string]string{"folder": args[0]})
			}
			code := map[toolchain.Language]string{
				toolchain.Go: "main.go, its test", toolchain.Rust: "src/lib.rs, Cargo.toml",
				toolchain.C: "main.c, its test",
			}
			name := filepath.Base(args[0])
			return g.printf("%s has %s, manifest.json and model.bin\nnext:  cerberus brain build %s\n"+
				"       cerberus brain check %s.wasm --request '{\"features\": {\"age\": 60}}'\n",
				args[0], code[language], args[0], name)
		},
	}
	c.Flags().StringVar(&lang, "lang", string(toolchain.Go),
		"language: go, rust or c")
	return c
}
