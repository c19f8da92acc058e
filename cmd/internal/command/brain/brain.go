package brain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
)

const brainLong = `A Brain is a WebAssembly plugin that computes on encrypted data. Create one from
a template or import a trained model, build it, and register it under one of
the cluster's Brain numbers. See docs/offer/write-a-brain.md and
docs/offer/import.md.`

func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "brain",
		Short: "Create, build and manage Brains",
		Example: "  cerberus brain new greeting\n" +
			"  cerberus brain build greeting\n" +
			"  cerberus brain register greeting.wasm --brain 9 --activate",
		Long: brainLong,
		Args: cobra.NoArgs,
	}

	cli.AddGroup(c, "Create:", newBrainNew(env), withEmbeddingFlags(newBrainImport(env)),
		newBrainBuild(env))
	cli.AddGroup(c, "Examine:", newBrainInspect(env), newBrainCheck(env), newBrainSqueeze(env))
	cli.AddGroup(c, "Deploy:", newBrainList(env), newBrainRegister(env), newBrainActivate(env),
		newBrainQuorum(env), newBrainRetire(env))
	cli.AddGroup(c, "Licences and prices:", newBrainMint(env), newBrainPrice(env),
		newBrainTransfer(env),
		newBrainRelease(env), newBrainReclaim(env))
	return c
}

func newBrainInspect(env *cli.Env) *cobra.Command {
	recipe := false
	c := &cobra.Command{
		Use:   "inspect FILE.wasm|BRAIN",
		Short: "Show a module's details, or a Brain's owner and price",
		Example: "  cerberus brain inspect greeting.wasm\n" +
			"  cerberus brain inspect sentiment",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if isBrain(args[0]) {
				return env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
					return inspectSlot(ctx, env, conn, args)
				})(c, args)
			}

			facts, err := toolchain.Inspect(args[0])
			switch {
			case err != nil:
				return fmt.Errorf("inspect module: %w", err)
			case env.JSON:
				return env.PrintJSON(facts)
			case recipe && facts.Recipe == nil:
				return usage.Errorf("%s has no recipe: it was compiled from source code", args[0])
			case recipe:
				return env.Printf("%s", facts.Recipe.Text)
			}

			return env.Printf("%s", facts.Text())
		},
	}

	c.Flags().BoolVar(&recipe, "recipe", false,
		"print the recipe of an imported model, as in recipe.txt")
	return c
}

const registerLong = `Register uploads a module to the cluster, either as a new Brain with a free number
or as a new version of a Brain that you own. It requires the author role, which
an admin grants.

Instead of a file, you can name a Brain that ships with cerberus, such as
sentiment.`

func newBrainRegister(env *cli.Env) *cobra.Command {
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
	v, err := conn.RegisterFrom(ctx, id, module, model)
	if errors.Is(err, client.ErrRefused) {
		return fmt.Errorf("%w%s", err, modules.SlotAdvice(ctx, conn.Client, id, module))
	}
	if err != nil {
		return err
	}

	digest := abi.SumDigest(module)
	if activate {
		if err := conn.Activate(ctx, id, digest); err != nil {
			return err
		}
	}

	conn.Progress.Done()
	if err := warnOfModel(env, module); err != nil {
		return err
	}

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

// warnOfModel reports the bytes of a module's model that belong to no tensor.
func warnOfModel(env *cli.Env, module []byte) error {
	m, err := abi.ModuleManifest(module)
	if err != nil {
		return nil //nolint:nilerr // A newer node may have accepted a manifest that is unknown here.
	}

	for _, warning := range brainsrc.ModelWarnings(m, nil) {
		err = errors.Join(err, env.NoticeLine("warning: "+warning))
	}
	return err
}

func newBrainActivate(env *cli.Env) *cobra.Command {
	var number int
	c := &cobra.Command{
		Use:     "activate sha256:DIGEST --brain N",
		Short:   "Select the version that new tasks run",
		Example: "  cerberus brain activate sha256:9c1d… --brain 9",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := cli.BrainNumber(number)
			if err != nil {
				return err
			}

			digest, err := abi.ParseDigest(args[0])
			if err != nil {
				return usage.Wrap(err)
			}

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return conn.Activate(ctx, id, digest)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().IntVar(&number, "brain", 0, "Brain number, 1 to 1024 (required)")
	return c
}

func newBrainRetire(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "retire N",
		Short:   "Retire a Brain; its running tasks finish first",
		Example: "  cerberus brain retire 9",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := cli.ParseBrainNumber(args[0])
			if err != nil {
				return err
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return conn.Retire(ctx, id)
			})(c, nil)
		},
	}
	env.AddWait(c)
	return c
}

const quorumLong = `Quorum sets how many validators must agree on a proof of the Brain number N. A
value of 0 selects the cluster's default.`

func newBrainQuorum(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "quorum N VALIDATORS",
		Short:   "Set how many validators must agree on a Brain's proofs",
		Example: "  cerberus brain quorum 9 2",
		Long:    quorumLong,
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := cli.ParseBrainNumber(args[0])
			if err != nil {
				return err
			}

			quorum, err := strconv.ParseUint(args[1], 10, 32)
			if err != nil {
				return usage.Errorf("invalid number of validators %.20q", args[1])
			}

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return conn.SetQuorum(ctx, id, uint32(quorum))
			})(c, nil)
		},
	}
	env.AddWait(c)
	return c
}
