package brain

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const activateLong = `Activate selects a registered version of BRAIN, which is a name or a number.
VERSION is the one in the manifest, or at least four digits from the start of
the module's digest. A digest needs no BRAIN. If several modules match, the
command lists them and changes nothing.

If the active version has recent tasks, the command changes nothing until you
choose. With --keep-previous, that version stays available to the clients that
pinned it until you retire it, and you can activate it again. A Brain keeps at
most three versions. Keeping needs cluster level 8.

With --withdraw-previous, or if it has no recent tasks, that version is removed,
which stops those clients. To return to it, register it again.`

func newActivate(env *cli.Env) *cobra.Command {
	var (
		number int
		choice modules.Previous
	)

	c := &cobra.Command{
		Use:   "activate [BRAIN@]VERSION",
		Short: "Select the version that new tasks run",
		Long:  activateLong,
		Example: "  cerberus brain activate greeting@1.1.0 --keep-previous\n" +
			"  cerberus brain activate greeting@9c1d",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if err := choice.Validate(); err != nil {
				return err
			}

			var id abi.BrainID
			version := args[0]
			if c.Flags().Changed("brain") && strings.Contains(version, "@") {
				return usage.Errorf("name the Brain either with BRAIN@ or with --brain, not both")
			}
			if c.Flags().Changed("brain") {
				id, err = cli.BrainNumber(number)
			} else if brain, rest, found := strings.Cut(args[0], "@"); found {
				version = rest
				id, err = env.FindBrain(c, brain)
			}
			if err != nil {
				return err
			}
			if err := modules.CheckVersionText(version); err != nil {
				return err
			}

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				found, err := modules.FindVersion(ctx, conn.Client, id, version)
				if err != nil {
					return err
				}
				return activate(ctx, env, conn, found.Brain, found.Module, choice)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().IntVar(&number, "brain", 0, "Brain number, 1 to 1024, instead of BRAIN@")
	addPrevious(c, &choice)
	return c
}

func addPrevious(c *cobra.Command, choice *modules.Previous) {
	c.Flags().BoolVar(&choice.Keep, "keep-previous", false,
		"go on offering the version that this one replaces")
	c.Flags().BoolVar(&choice.Withdraw, "withdraw-previous", false,
		"withdraw that version even if it has recent tasks")
}

// activate activates a version, and tells what became of the previous one.
func activate(
	ctx context.Context, env *cli.Env, conn *cli.Conn, id abi.BrainID, module abi.Digest,
	choice modules.Previous,
) error {
	notice, err := modules.Activate(ctx, conn.Client, id, module, choice)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	return env.NoticeLine(notice)
}

const retireLong = `Retire takes all versions of BRAIN, a name or a number, out of service.

With @VERSION, it retires only that one, which stops the clients that pinned it.
VERSION is the one in the manifest, or at least four digits from the start of
the module's digest. Another version must be active, and the cluster needs
level 8.`

func newRetire(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "retire BRAIN[@VERSION]",
		Short: "Retire a Brain or a version; its running tasks finish first",
		Long:  retireLong,
		Example: "  cerberus brain retire greeting\n  cerberus brain retire 9\n" +
			"  cerberus brain retire greeting@1.0.0",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			brain, version, single := strings.Cut(args[0], "@")
			if err := modules.CheckVersionText(version); err != nil {
				return err
			}
			id, err := env.FindBrain(c, brain)
			if err != nil {
				return err
			}

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				warning, err := retire(ctx, conn, id, version, single)
				if err != nil {
					return err
				}

				conn.Progress.Done()
				return env.NoticeLine(warning)
			})(c, nil)
		},
	}
	env.AddWait(c)
	return c
}

// retire retires a single version or a whole Brain, and returns the warning about its clients.
func retire(
	ctx context.Context, conn *cli.Conn, id abi.BrainID, version string, single bool,
) (string, error) {
	if !single {
		return modules.Retire(ctx, conn.Client, id)
	}

	found, err := modules.FindVersion(ctx, conn.Client, id, version)
	if err != nil {
		return "", err
	}
	return modules.RetireVersion(ctx, conn.Client, id, found.Module)
}

const quorumLong = `Quorum sets how many validators must agree on a proof of BRAIN, a name or a
number. A value of 0 selects the cluster's default.`

func newQuorum(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "quorum BRAIN VALIDATORS",
		Short:   "Set how many validators must agree on a Brain's proofs",
		Example: "  cerberus brain quorum greeting 2",
		Long:    quorumLong,
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := env.FindBrain(c, args[0])
			if err != nil {
				return err
			}

			quorum, err := strconv.ParseUint(args[1], 10, 32)
			if err != nil {
				return usage.Errorf("invalid number of validators %.20q", args[1])
			}

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return admin.New(conn.Client).SetQuorum(ctx, id, uint32(quorum))
			})(c, nil)
		},
	}
	env.AddWait(c)
	return c
}
