package seal

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

const setLong = `Set changes the members, quotas or price of your seal, and renews it in any case.
It also renews the seal's kept versions. It needs the --home with which the seal
was published, or a backup of it: the members supply newer quotas.

A quota is a total that includes the questions already asked. Removing a member
of a list needs a new key: run "cerberus seal build" with --new-key, and publish
that file. A former member of a Brain keeps its model.

When the members change, each quota is divided again and new members count from
0, so buyers gain or lose questions. The command shows each buyer's remainder
before and after. With --keep-remainders, it sets the quotas that keep them; this
also works after the change. If a running member leaves, the flag stops buyers
for a moment, to read that member's final counts.

The command fails if a member has not confirmed the change, because that member
may still apply the earlier quotas. Seals are experimental.`

func newSet(env *cli.Env) *cobra.Command {
	var flags termsFlags
	var keepRemainders bool
	c := &cobra.Command{
		Use:   "set NAME",
		Short: "Renew a seal, or change its members, quotas or price (authors)",
		Long:  setLong,
		Example: "  cerberus seal set watch\n" +
			"  cerberus seal set watch --allow 0x9e…41=20000 --allow anybody=100",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			terms, err := flags.parse()
			if err != nil {
				return err
			}
			terms.KeepRemainders = keepRemainders
			return withSealLock(env, func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return setSeal(ctx, env, conn, args[0], terms)
			})(c, nil)
		},
	}

	env.AddWait(c)
	flags.add(c)
	c.Flags().BoolVar(&keepRemainders, "keep-remainders", false,
		"set quotas that leave each buyer as many questions as before the members changed")
	return c
}

// setSeal changes a seal, and renews its kept versions.
func setSeal(
	ctx context.Context, env *cli.Env, conn *cli.Conn, name string, terms publish.SealTerms,
) error {
	// The seal's period may change below.
	kept, listErr := publish.New(conn.Client).KeptSeals(ctx, name)
	status, err := publish.New(conn.Client).SetSeal(ctx, name, terms)
	if err != nil {
		return err
	}

	errs := []error{printPublishedSeal(ctx, env, conn, status), listErr}
	for _, s := range kept.Covered {
		renewed, err := publish.New(conn.Client).SetSeal(ctx, s.Name,
			publish.SealTerms{Valid: terms.Valid})
		conn.Progress.Done()
		if err != nil {
			errs = append(errs, fmt.Errorf("renew the kept version %s: %w", s.Name, err))
			continue
		}

		notice := "also renewed the kept version " + s.Name + ", with its own members, quotas and price"
		errs = append(errs, unconfirmedError(renewed), env.NoticeLine(notice))
	}

	errs = append(errs, noticeUncovered(env, name, kept))
	return errors.Join(errs...)
}

// noticeUncovered names the possible versions of a seal that a sale or renewal has left out.
func noticeUncovered(env *cli.Env, name string, kept publish.KeptSeals) (err error) {
	for _, s := range kept.Ending {
		err = errors.Join(err, env.NoticeLine(fmt.Sprintf("the kept version %s is unchanged: it has its "+
			"own --valid, and its last day is %s", s.Name, s.LastDay.Format(time.DateOnly))))
	}
	for _, s := range kept.Unknown {
		err = errors.Join(err, env.NoticeLine(fmt.Sprintf("%s is unchanged: if it is an earlier version "+
			"of %s, run `cerberus seal set %[1]s --version-of %[2]s`; --version-of %[1]s ends this notice",
			display.ShellQuote(s.Name), display.ShellQuote(name))))
	}
	return err
}
