package proof

import (
	"context"
	"encoding/hex"
	"errors"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/setups/ceremonies"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

const ceremonyLong = `A ceremony lets several parties generate a proving setup together. As long as
one of them discards their secrets, attestations under the setup cannot be
forged. The ceremony is a directory that the parties pass along:

  1. "init" creates the directory and writes the rules.
  2. At least three parties, one of whom operates no node of the network, run
     "contribute" before the phase's deadline.
  3. Anyone runs "finish" with the random value that the rules announced.
  4. Steps 2 and 3 are repeated for the second phase.
  5. "verify" recomputes everything.

Each command prints the next step. At the end, the subdirectory "setup" holds
the nodes' proving key and the verifying key, setup.vk, for "cerberus setup
trust". docs/operate/proving-setup.md has a worked example. If your clients
trust you, "cerberus setup create" is enough.`

// NewCeremony returns "cerberus ceremony".
func NewCeremony(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "ceremony", Short: "Generate a proving setup in a multi-party ceremony",
		Example: "  cerberus ceremony init ceremony --end1 20m --end2 20m\n" +
			"  cerberus ceremony contribute ceremony",
		Long: ceremonyLong, Args: cobra.NoArgs,
	}
	c.AddCommand(newCeremonyInit(env), newCeremonyContribute(env), newCeremonyVerify(env),
		newCeremonyFinish(env))
	return c
}

func newCeremonyContribute(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "contribute DIR",
		Short:   "Add your signed contribution to the open phase",
		Example: "  cerberus ceremony contribute ceremony",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
				made, err := ceremony.Contribute(c.Context(), args[0], conn.Client, time.Now())
				if err != nil {
					return ceremonies.Explain(err, args[0], time.Now())
				}

				conn.Progress.Done()
				if env.JSON {
					return env.PrintJSON(contributionView(*made))
				}

				err = env.Printf("contribution %d to phase %d by %s\n  %s\n", made.Number, made.Phase,
					made.Signer, made.Digest)
				return errors.Join(err, printCeremonyProgress(env, args[0], time.Now()))
			})(c, nil)
		},
	}
}

const ceremonyVerifyLong = `Verify recomputes a ceremony from its files, up to its current step. It cannot
check that the contributors are independent, that they contributed at the times
they state, that the beacon values are the ones that the rules announced, or who
made an imported phase 1; check those yourself.`

func newCeremonyVerify(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "verify DIR",
		Short:   "Verify a ceremony and list its contributors",
		Example: "  cerberus ceremony verify ceremony",
		Long:    ceremonyVerifyLong,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			p := cli.NewProgress(env)
			r, err := ceremony.Verify(c.Context(), args[0], p.Steps)
			p.Done()
			if err != nil {
				return ceremonies.Explain(err, args[0], time.Now())
			}
			return printCeremony(env, r, args[0], time.Now())
		},
	}
}

func newCeremonyFinish(env *cli.Env) *cobra.Command {
	var value string
	c := &cobra.Command{
		Use:     "finish DIR --value HEX",
		Short:   "Close the open phase with the announced random value",
		Example: "  cerberus ceremony finish ceremony --value 8f3a…",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			now := time.Now()
			err := finishCeremony(c.Context(), env, args[0], value, now)
			return ceremonies.Explain(err, args[0], now)
		},
	}

	c.Flags().StringVar(&value, "value", "", "beacon value, in hex (required)")
	return c
}

// ceremonyEnd is what `ceremony finish --json` prints, with the members of `ceremony verify`.
type ceremonyEnd struct {
	Phase int        `json:"phase"`
	Setup abi.Digest `json:"setup"`
}

func finishCeremony(ctx context.Context, env *cli.Env, dir, value string, now time.Time) error {
	beacon, err := hex.DecodeString(value)
	if n := len(beacon); err != nil || n < ceremony.BeaconBytesMin || n > ceremony.BeaconBytesMax {
		return usage.Errorf("--value must be the beacon value: %d to %d bytes in hex; "+
			"`cerberus ceremony verify %s` says where to find it",
			ceremony.BeaconBytesMin, ceremony.BeaconBytesMax, dir)
	}

	p := cli.NewProgress(env)
	setup, err := ceremony.Finish(ctx, dir, beacon, now, p.Steps)
	p.Done()
	if err != nil {
		return err
	}

	if setup == nil {
		if env.JSON {
			return env.PrintJSON(ceremonyEnd{Phase: 2})
		}
		return errors.Join(env.Printf("phase 1 has ended, "), printCeremonyProgress(env, dir, now))
	}

	v := setup.Verifier()
	if env.JSON {
		return env.PrintJSON(ceremonyEnd{Setup: v.Digest()})
	}

	return env.Printf("the ceremony has ended: setup %s\n  %s\n", v.Digest(),
		filepath.Join(dir, ceremony.SetupFolder, opening.VerifyingFile))
}
