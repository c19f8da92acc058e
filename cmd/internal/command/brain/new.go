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
language: a public linear score, or with --sealed a tariff with secret rules.

With --calc it is a clinical score in one Go function, without a manifest. Start
there if your Brain is a formula: the build chooses all parameters, and every
answer states its error against the exact formula.`

func newNew(env *cli.Env) *cobra.Command {
	var lang string
	var sealed, formula bool
	c := &cobra.Command{
		Use:   "new DIR",
		Short: "Create a Brain from a template",
		Long:  newLong,
		Example: "  cerberus brain new risk --calc\n  cerberus brain new greeting\n" +
			"  cerberus brain new tariff --sealed --lang rust",
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			language, err := toolchain.ParseLanguage(lang)
			if err != nil {
				return usage.Wrap(err)
			}

			if formula {
				return newCalc(env, args[0], language, sealed)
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
	c.Flags().BoolVar(&formula, "calc", false, "start from a formula in one Go function")
	return c
}

func newCalc(env *cli.Env, dir string, language toolchain.Language, sealed bool) error {
	if language != toolchain.Go {
		return usage.Errorf("--calc is only available in Go: remove --lang, or --calc")
	}
	if sealed {
		return usage.Errorf("--calc has no sealed template: remove --sealed, and seal the Brain by " +
			"reading its numbers with b.SecretTable")
	}

	if err := toolchain.CreateCalc(dir); err != nil {
		return usage.Wrap(err)
	}

	if env.JSON {
		return env.PrintJSON(map[string]string{"folder": dir})
	}
	return env.Printf("%s has main.go, main_test.go and rows.csv\nnext:  cerberus dev %[1]s\n", dir)
}
