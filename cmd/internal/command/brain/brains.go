package brain

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// NewBrains returns "cerberus brains".
func NewBrains(env *cli.Env) *cobra.Command {
	var words string
	c := &cobra.Command{
		Use:   "brains [BRAIN]",
		Short: "List the Brains, libraries and lists, or describe one",
		Example: "  cerberus brains\n" +
			"  cerberus brains medical\n" +
			"  cerberus brains --find \"read handwriting\"",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: env.CompleteBrains,
		RunE: func(c *cobra.Command, args []string) error {
			switch finding := c.Flags().Changed("find"); {
			case finding && (len(args) > 0 || strings.TrimSpace(words) == ""):
				return usage.Errorf(`--find takes its words in quotes, as in --find "read handwriting"`)
			case finding:
				return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
					return findBrains(ctx, env, conn, words)
				})(c, nil)
			case len(args) == 0 && env.Brief():
				return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
					return listBriefly(ctx, env, conn)
				})(c, args)
			case len(args) == 0:
				return listBrains(env)(c, args)
			}

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return describeBrain(ctx, env, conn, args[0])
			})(c, nil)
		},
	}

	c.Flags().StringVar(&words, "find", "",
		"list the five nearest to these `words`, which no node sees")
	env.AddWait(c)
	env.AddStale(c)
	return c
}
