package main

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
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
)

const brainLong = `A Brain is a WebAssembly plugin that computes on encrypted data. Create one from
a template or import a trained model, build it, and register it under one of
the cluster's Brain numbers. See docs/offer/write-a-brain.md and
docs/offer/import.md.`

func newBrain(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:   "brain",
		Short: "Create, build and manage Brains",
		Example: "  cerberus brain new greeting\n" +
			"  cerberus brain build greeting\n" +
			"  cerberus brain register greeting.wasm --brain 9 --activate",
		Long: brainLong,
		Args: cobra.NoArgs,
	}
	addGroup(c, "Create:", newBrainNew(g), withEmbeddingFlags(newBrainImport(g)), newBrainBuild(g))
	addGroup(c, "Examine:", newBrainInspect(g), newBrainCheck(g), newBrainSqueeze(g))
	addGroup(c, "Deploy:", newBrainList(g), newBrainRegister(g), newBrainActivate(g),
		newBrainQuorum(g), newBrainRetire(g))
	addGroup(c, "Licences and prices:", newBrainMint(g), newBrainPrice(g), newBrainTransfer(g),
		newBrainRelease(g), newBrainReclaim(g))
	return c
}

func newBrainInspect(g *globals) *cobra.Command {
	recipe := false
	c := &cobra.Command{
		Use:   "inspect FILE.wasm|BRAIN",
		Short: "Show a module's details, or a Brain's owner and price",
		Example: "  cerberus brain inspect greeting.wasm\n" +
			"  cerberus brain inspect sentiment",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if isBrain(args[0]) {
				return g.withClient(g.inspectSlot)(c, args)
			}
			facts, err := toolchain.Inspect(args[0])
			switch {
			case err != nil:
				return fmt.Errorf("inspect module: %w", err)
			case g.json:
				return g.printJSON(facts)
			case recipe && facts.Recipe == nil:
				return usage.Errorf("%s has no recipe: it was compiled from source code", args[0])
			case recipe:
				return g.printf("%s", facts.Recipe.Text)
			}
			return g.printf("%s", facts.Text())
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

func newBrainRegister(g *globals) *cobra.Command {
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
			id, err := brainNumber(number)
			if err != nil {
				return err
			}
			module, weights, err := modules.OpenOrShipped(args[0], model)
			if err != nil {
				return err
			}
			defer func() { _ = weights.Close() }() // nothing was written
			return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
				return g.register(ctx, o, id, module, weights, activate)
			})(c, nil)
		},
	}
	g.addWait(c)
	c.Flags().IntVar(&number, "brain", 0, "Brain number, 1 to 1024 (required)")
	c.Flags().StringVar(&model, "model", "", "model file (default: NAME.model next to the module)")
	c.Flags().BoolVar(&activate, "activate", false, "also activate the version")
	return c
}

func (g *globals) register(
	ctx context.Context, o *opened, id abi.BrainID, module []byte, model io.Reader, activate bool,
) error {
	v, err := o.RegisterFrom(ctx, id, module, model)
	if errors.Is(err, client.ErrRefused) {
		return fmt.Errorf("%w%s", err, modules.SlotAdvice(ctx, o.Client, id, module))
	}
	if err != nil {
		return err
	}
	digest := abi.SumDigest(module)
	if activate {
		if err := o.Activate(ctx, id, digest); err != nil {
			return err
		}
	}
	o.progress.done()
	if err := g.warnOfModel(module); err != nil {
		return err
	}
	if g.json {
		return g.printJSON(modules.Registration{
			Brain: id, Module: digest, Plans: len(v.GetPlans()), Active: activate,
		})
	}
	state := ""
	if activate {
		state = ", active"
	}
	if v.GetParams() == abi.ParamsMasked {
		return g.printf("Brain %d: registered %s, a language Brain%s\n", id, digest, state)
	}
	return g.printf("Brain %d: registered %s, Plans: %d%s\n", id, digest, len(v.GetPlans()), state)
}

// warnOfModel reports the bytes of a module's model that belong to no tensor.
func (g *globals) warnOfModel(module []byte) error {
	m, err := abi.ModuleManifest(module)
	if err != nil {
		return nil //nolint:nilerr // A newer node may have accepted a manifest that is unknown here.
	}

	for _, warning := range brainsrc.ModelWarnings(m, nil) {
		err = errors.Join(err, g.noticeLine("warning: "+warning))
	}
	return err
}

func newBrainActivate(g *globals) *cobra.Command {
	var number int
	c := &cobra.Command{
		Use:     "activate sha256:DIGEST --brain N",
		Short:   "Select the version that new tasks run",
		Example: "  cerberus brain activate sha256:9c1d… --brain 9",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := brainNumber(number)
			if err != nil {
				return err
			}
			digest, err := abi.ParseDigest(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
			return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
				return o.Activate(ctx, id, digest)
			})(c, nil)
		},
	}
	g.addWait(c)
	c.Flags().IntVar(&number, "brain", 0, "Brain number, 1 to 1024 (required)")
	return c
}

func newBrainRetire(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:     "retire N",
		Short:   "Retire a Brain; its running tasks finish first",
		Example: "  cerberus brain retire 9",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := parseBrainNumber(args[0])
			if err != nil {
				return err
			}
			return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
				return o.Retire(ctx, id)
			})(c, nil)
		},
	}
	g.addWait(c)
	return c
}

const quorumLong = `Quorum sets how many validators must agree on a proof of the Brain number N. A
value of 0 selects the cluster's default.`

func newBrainQuorum(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:     "quorum N VALIDATORS",
		Short:   "Set how many validators must agree on a Brain's proofs",
		Example: "  cerberus brain quorum 9 2",
		Long:    quorumLong,
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := parseBrainNumber(args[0])
			if err != nil {
				return err
			}
			quorum, err := strconv.ParseUint(args[1], 10, 32)
			if err != nil {
				return usage.Errorf("invalid number of validators %.20q", args[1])
			}
			return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
				return o.SetQuorum(ctx, id, uint32(quorum))
			})(c, nil)
		},
	}
	g.addWait(c)
	return c
}

func parseBrainNumber(text string) (abi.BrainID, error) {
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0, usage.Errorf("invalid Brain number %.20q; `cerberus brain list` shows the numbers", text)
	}
	return brainNumber(n)
}

func brainNumber(n int) (abi.BrainID, error) {
	if n < 1 || n > abi.BrainsMax {
		return 0, usage.Errorf("the slot number must be from 1 to %d, not %d", abi.BrainsMax, n)
	}
	return abi.BrainID(n), nil
}

// withClient makes a command's body that has an open client of a ready node.
func (g *globals) withClient(
	body func(ctx context.Context, o *opened, args []string) error,
) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) (err error) {
		o, err := g.openReady(c.Context())
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, o.close(c.Context())) }()
		return body(c.Context(), o, args)
	}
}
