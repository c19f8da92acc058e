package brain

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const newLong = `New creates a directory with a small working Brain, test rows, and a copy of
the SDK, so that it builds without a network. The Brain is the same in every
language: a public linear score, or with --sealed a tariff with secret rules.`

func newNew(env *cli.Env) *cobra.Command {
	var lang string
	var sealed bool
	c := &cobra.Command{
		Use:     "new DIR",
		Short:   "Create a Brain from a template",
		Long:    newLong,
		Example: "  cerberus brain new greeting\n  cerberus brain new tariff --sealed --lang rust",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			language, err := toolchain.ParseLanguage(lang)
			if err != nil {
				return usage.Wrap(err)
			}

			create := toolchain.Create
			model := "model.bin"
			if sealed {
				create = toolchain.CreateSealed
				model = "rules.json"
			}
			if err := create(args[0], language); err != nil {
				return usage.Wrap(err)
			}

			if env.JSON {
				return env.PrintJSON(map[string]string{"folder": args[0]})
			}

			return env.Printf(
				"%s has %s, manifest.json, %s and rows.csv\nnext:  cerberus brain build %[1]s\n"+
					"       cerberus brain check %[4]s.wasm --data %s\n", args[0], language.MainFile(), model,
				filepath.Base(args[0]), filepath.Join(args[0], "rows.csv"))
		},
	}

	c.Flags().StringVar(&lang, "lang", string(toolchain.Go), "language: go, rust or c")
	c.Flags().BoolVar(&sealed, "sealed", false, "start from a tariff with secret rules")
	return c
}
