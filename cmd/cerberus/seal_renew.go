package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
)

// lockSeals calls change while no other process changes the seals of this home.
func (g *globals) lockSeals(ctx context.Context, change func() error) error {
	home, err := g.homeDir()
	if err != nil {
		return err
	}

	onWait := func() {
		_ = g.noticeLine("waiting for another command that changes the seals in " + home)
	}
	return seller.WithLock(ctx, home, onWait, change)
}

// withSealLock is [globals.withClient] for a command that changes seals.
func (g *globals) withSealLock(
	body func(ctx context.Context, o *opened, args []string) error,
) func(*cobra.Command, []string) error {
	return g.withClient(func(ctx context.Context, o *opened, args []string) error {
		return g.lockSeals(ctx, func() error { return body(ctx, o, args) })
	})
}

// setSeal changes a seal, and renews its kept versions.
func (g *globals) setSeal(
	ctx context.Context, o *opened, name string, terms client.SealTerms,
) error {
	kept, listErr := o.KeptSeals(ctx, name) // The seal's period may change below.
	status, err := o.SetSeal(ctx, name, terms)
	if err != nil {
		return err
	}
	errs := []error{g.printPublishedSeal(ctx, o, status), listErr}
	for _, s := range kept.Covered {
		renewed, err := o.SetSeal(ctx, s.Name, client.SealTerms{Valid: terms.Valid})
		if o.progress.done(); err != nil {
			errs = append(errs, fmt.Errorf("renew the kept version %s: %w", s.Name, err))
			continue
		}
		errs = append(errs, unconfirmedError(renewed), g.noticeLine("also renewed the kept version "+
			s.Name+", with its own members, quotas and price"))
	}
	return errors.Join(append(errs, g.noticeUncovered(name, kept))...)
}

// noticeUncovered names the possible versions of a seal that a sale or renewal has left out.
func (g *globals) noticeUncovered(name string, kept client.KeptSeals) (err error) {
	for _, s := range kept.Ending {
		err = errors.Join(err, g.noticeLine(fmt.Sprintf("the kept version %s is unchanged: it has its "+
			"own --valid, and its last day is %s", s.Name, s.LastDay.Format(time.DateOnly))))
	}
	for _, s := range kept.Unknown {
		err = errors.Join(err, g.noticeLine(fmt.Sprintf("%s is unchanged: if it is an earlier version "+
			"of %s, run `cerberus seal set %[1]s --version-of %[2]s`; --version-of %[1]s ends this notice",
			display.ShellQuote(s.Name), display.ShellQuote(name))))
	}
	return err
}
