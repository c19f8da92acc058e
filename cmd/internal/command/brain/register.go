package brain

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const registerLong = `Register uploads a module to the cluster, either as a new Brain with a free number
or as a new version of a Brain that you own. It requires the author role, which
an admin grants.

Instead of a file, you can give a Brain's directory, which is built first, or
name a Brain that ships with cerberus, such as sentiment.

With --activate, the new version replaces the old one, and each client must
accept it. If the old one has recent tasks, nothing is registered until you add
--keep-previous or --withdraw-previous; see "cerberus brain activate --help".`

// activation is what becomes of a version once it is registered, and of the previous one.
type activation struct {
	activate bool
	previous modules.Previous
}

func (a activation) validate() error {
	if a.previous.Chosen() && !a.activate {
		return usage.Errorf("--keep-previous or --withdraw-previous needs --activate")
	}
	return a.previous.Validate()
}

func newRegister(env *cli.Env) *cobra.Command {
	var (
		number int
		model  string
		then   activation
	)

	c := &cobra.Command{
		Use:     "register (MODULE.wasm | DIR | NAME)",
		Short:   "Register a module version under a Brain number",
		Long:    registerLong,
		Example: "  cerberus brain register greeting.wasm --activate --keep-previous",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if err := then.validate(); err != nil {
				return err
			}

			var id abi.BrainID
			if c.Flags().Changed("brain") {
				if id, err = cli.BrainNumber(number); err != nil {
					return err
				}
			}

			file, remove, err := moduleToRegister(c.Context(), env, args[0], model, id)
			if err != nil {
				return err
			}
			defer remove()

			module, weights, err := modules.OpenOrShipped(file, model)
			if err != nil {
				return err
			}
			defer func() { _ = weights.Close() }() // nothing was written

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return register(ctx, env, conn, id, module, weights, then)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().IntVar(&number, "brain", 0,
		"Brain number, 1 to 1024 (default: the Brain's own, or a free one)")
	c.Flags().StringVar(&model, "model", "", "model file (default: NAME.model next to the module)")
	c.Flags().BoolVar(&then.activate, "activate", false, "also activate the version")
	addPrevious(c, &then.previous)
	return c
}

// moduleToRegister returns the argument for [modules.OpenOrShipped]. It builds a directory as
// [moduleOf] does, but not one that is named like a shipped Brain. Scripts rely on such a name with
// a number to mean the shipped one.
func moduleToRegister(
	ctx context.Context, env *cli.Env, arg, modelFlag string, id abi.BrainID,
) (file string, remove func(), err error) {
	if !isDirectory(arg) {
		return arg, func() {}, nil
	}
	if !modules.Ships(arg) {
		return moduleOf(ctx, env, arg, modelFlag)
	}

	if id == 0 {
		return "", nil, usage.Errorf("%s is ambiguous: write ./%[1]s for the directory, or add "+
			"--brain N for the Brain that ships with cerberus", arg)
	}
	env.Note("registering the shipped " + arg + "; write ./" + arg + " for the directory")
	return arg, func() {}, nil
}

// register registers a module under a number, which the cluster chooses if it is 0.
func register(
	ctx context.Context, env *cli.Env, conn *cli.Conn, id abi.BrainID, module []byte, model io.Reader,
	then activation,
) error {
	if then.activate {
		if err := modules.CheckUpdate(ctx, conn.Client, id, module, then.previous); err != nil {
			return err
		}
	}

	v, err := modules.Register(ctx, conn.Client, id, module, model)
	if err != nil {
		return err
	}

	id = abi.BrainID(v.GetBrain())
	digest := abi.SumDigest(module)
	if then.activate {
		if err := activate(ctx, env, conn, id, digest, then.previous); err != nil {
			return err
		}
	}

	warnings := modules.ModelWarnings(module)
	warnings = append(warnings, modules.VersionWarnings(ctx, conn.Client, id, digest)...)

	conn.Progress.Done()
	for _, warning := range warnings {
		err = errors.Join(err, env.NoticeLine("warning: "+warning))
	}
	if err != nil {
		return err
	}

	if env.JSON {
		return env.PrintJSON(modules.Registration{
			Brain: id, Module: digest, Plans: len(v.GetPlans()), Active: then.activate,
		})
	}

	state := ""
	if then.activate {
		state = ", active"
	}
	if v.GetParams() == abi.ParamsMasked {
		return env.Printf("Brain %d: registered %s, a language Brain%s\n", id, digest, state)
	}
	return env.Printf("Brain %d: registered %s, Plans: %d%s\n", id, digest, len(v.GetPlans()), state)
}
