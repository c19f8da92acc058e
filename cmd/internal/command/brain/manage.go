package brain

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

func newActivate(env *cli.Env) *cobra.Command {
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

func newRetire(env *cli.Env) *cobra.Command {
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

func newQuorum(env *cli.Env) *cobra.Command {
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
