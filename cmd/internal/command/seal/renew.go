package seal

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
)

// lockSeals calls change while no other process changes the seals of this home.
func lockSeals(ctx context.Context, env *cli.Env, change func() error) error {
	home, err := env.HomeDir()
	if err != nil {
		return err
	}

	onWait := func() {
		_ = env.NoticeLine("waiting for another command that changes the seals in " + home)
	}
	return seller.WithLock(ctx, home, onWait, change)
}

// withSealLock is [cli.Env.WithClient] for a command that changes seals.
func withSealLock(
	env *cli.Env, body func(ctx context.Context, conn *cli.Conn, args []string) error,
) func(*cobra.Command, []string) error {
	return env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
		return lockSeals(ctx, env, func() error { return body(ctx, conn, args) })
	})
}

// setSeal changes a seal, and renews its kept versions.
func setSeal(
	ctx context.Context, env *cli.Env, conn *cli.Conn, name string, terms client.SealTerms,
) error {
	kept, listErr := conn.KeptSeals(ctx, name) // The seal's period may change below.
	status, err := conn.SetSeal(ctx, name, terms)
	if err != nil {
		return err
	}

	errs := []error{printPublishedSeal(ctx, env, conn, status), listErr}
	for _, s := range kept.Covered {
		renewed, err := conn.SetSeal(ctx, s.Name, client.SealTerms{Valid: terms.Valid})
		conn.Progress.Done()
		if err != nil {
			errs = append(errs, fmt.Errorf("renew the kept version %s: %w", s.Name, err))
			continue
		}
		errs = append(errs, unconfirmedError(renewed), env.NoticeLine("also renewed the kept version "+
			s.Name+", with its own members, quotas and price"))
	}

	return errors.Join(append(errs, noticeUncovered(env, name, kept))...)
}

// noticeUncovered names the possible versions of a seal that a sale or renewal has left out.
func noticeUncovered(env *cli.Env, name string, kept client.KeptSeals) (err error) {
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
