package seal

import (
	"context"
	"fmt"
	"sync"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/phases"
)

const moveLong = `Move transfers a client's purchases from a lost or leaked identity to a new one.
It revokes the old address's role and quotas at all your seals, and waits until
its questions are booked. The new address then gets the role, the unused quotas
and the units. The old key proves nothing, so confirm the request with the
client by other means.

An interrupted move can be repeated, and grants nothing twice. If a member is
absent, its share is withheld and the command fails; repeat it when the member
has returned. You must be the seals' author and an admin. See
docs/operate/keys.md.`

func newMove(env *cli.Env) *cobra.Command {
	var move publish.Move
	c := &cobra.Command{
		Use: "move OLD NEW", Short: "Move a client's purchases to its new address (vendors)",
		Long: moveLong, Example: "  cerberus seal move 0x9e…41 0x5c…07", Args: cobra.ExactArgs(2),
	}

	c.RunE = func(c *cobra.Command, args []string) (err error) {
		move.From, err = abi.ParseAddress(args[0])
		if err != nil {
			return usage.Errorf("OLD: %w; `cerberus seal show NAME` lists the clients' addresses", err)
		}

		move.To, err = abi.ParseAddress(args[1])
		if err != nil {
			return usage.Errorf("NEW: %w; the client's `cerberus role whoami` prints its address", err)
		}

		return withSealLock(env, func(ctx context.Context, conn *cli.Conn, _ []string) error {
			return movePurchases(ctx, env, conn, move)
		})(c, nil)
	}

	env.AddWait(c)
	addAllowCopy(c, &move.AllowCopy)
	return c
}

func movePurchases(ctx context.Context, env *cli.Env, conn *cli.Conn, move publish.Move) error {
	// The wait can take minutes, so it is announced in a pipe too.
	var announce sync.Once
	ctx = client.WithEvents(ctx, func(e client.Event) {
		if e.Phase == phases.WaitForBooking {
			announce.Do(func() {
				conn.Progress.Done()
				_ = env.NoticeLine("the old key is stopped; waiting for the members to book " + e.Detail)
			})
		}
	})

	moved, err := publish.New(conn.Client).Move(ctx, move)
	if err != nil {
		return err
	}
	conn.Progress.Done()

	if err := printMove(env, moved); err != nil {
		return err
	}
	for _, warning := range moved.Warnings {
		fmt.Fprintln(env.Err, "warning:", warning)
	}

	if len(moved.Absent) > 0 {
		return fmt.Errorf("the move is incomplete, because it is not confirmed by %s; the new address "+
			"can use what has moved; for the withheld shares, repeat the command when all members respond",
			membersText(moved.Absent))
	}
	return nil
}

func printMove(env *cli.Env, moved *publish.Moved) error {
	if env.JSON {
		return env.PrintJSON(moved)
	}

	t := cli.NewTable("seal", "quota", "asked", "withheld", "moved")
	for _, s := range moved.Seals {
		t.Row(s.Name, s.Quota, s.Asked, s.Withheld, s.Moved)
	}
	if err := t.Print(env); err != nil {
		return err
	}

	text := fmt.Sprintf("moved these questions and %s units to %s\n", moved.Units, moved.To)
	if moved.Repeated {
		text = "nothing has changed: an earlier run has " + text
	}
	if len(moved.Absent) > 0 && moved.UnitsLeft != "0" {
		text += moved.UnitsLeft + " units remain with the old address for the withheld shares\n"
	}
	return env.Printf("%s", text)
}
