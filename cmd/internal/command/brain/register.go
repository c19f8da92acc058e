package brain

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
)

const registerLong = `Register uploads a module to the cluster, either as a new Brain with a free number
or as a new version of a Brain that you own. It requires the author role, which
an admin grants.

Instead of a file, you can name a Brain that ships with cerberus, such as
sentiment.`

func newRegister(env *cli.Env) *cobra.Command {
	var (
		number   int
		model    string
		activate bool
	)

	c := &cobra.Command{
		Use:     "register MODULE.wasm --brain N",
		Short:   "Register a module version under a Brain number",
		Long:    registerLong,
		Example: "  cerberus brain register greeting.wasm --brain 9 --activate",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := cli.BrainNumber(number)
			if err != nil {
				return err
			}

			module, weights, err := modules.OpenOrShipped(args[0], model)
			if err != nil {
				return err
			}
			defer func() { _ = weights.Close() }() // nothing was written

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return register(ctx, env, conn, id, module, weights, activate)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().IntVar(&number, "brain", 0, "Brain number, 1 to 1024 (required)")
	c.Flags().StringVar(&model, "model", "", "model file (default: NAME.model next to the module)")
	c.Flags().BoolVar(&activate, "activate", false, "also activate the version")
	return c
}

func register(
	ctx context.Context, env *cli.Env, conn *cli.Conn, id abi.BrainID, module []byte, model io.Reader,
	activate bool,
) error {
	v, err := modules.Register(ctx, conn.Client, id, module, model, activate)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	for _, warning := range modules.ModelWarnings(module) {
		err = errors.Join(err, env.NoticeLine("warning: "+warning))
	}
	if err != nil {
		return err
	}

	digest := abi.SumDigest(module)
	if env.JSON {
		return env.PrintJSON(modules.Registration{
			Brain: id, Module: digest, Plans: len(v.GetPlans()), Active: activate,
		})
	}

	state := ""
	if activate {
		state = ", active"
	}
	if v.GetParams() == abi.ParamsMasked {
		return env.Printf("Brain %d: registered %s, a language Brain%s\n", id, digest, state)
	}
	return env.Printf("Brain %d: registered %s, Plans: %d%s\n", id, digest, len(v.GetPlans()), state)
}
