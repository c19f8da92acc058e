package seller

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
)

// renewalInterval is how often a vendor's node looks for seals to renew.
const renewalInterval = 10 * time.Minute

// KeepRenewed renews the seals of a home when they are due, until ctx ends. It logs failures, and
// tries again later.
func KeepRenewed(ctx context.Context, c *client.Client, home string, log *slog.Logger) {
	renew := func() error { return renewSeals(ctx, c, log) }

	for ctx.Err() == nil {
		err := WithLock(ctx, home, func() {}, renew)
		if err != nil && ctx.Err() == nil {
			log.WarnContext(ctx, "renewing the seals failed", "error", err)
		}

		select {
		case <-time.After(renewalInterval):
		case <-ctx.Done():
		}
	}
}

// renewSeals renews the user's seals that are due. The caller must hold the lock on them.
func renewSeals(ctx context.Context, c *client.Client, log *slog.Logger) error {
	ctx, cancel := context.WithTimeout(ctx, renewalInterval)
	defer cancel()

	due, failed := publish.New(c).DueSeals(ctx)
	for _, s := range due {
		renewed, err := publish.New(c).SetSeal(ctx, s.Name, publish.SealTerms{})
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", s.Name, err))
			continue
		}
		log.InfoContext(ctx, "renewed a seal", "seal", s.Name,
			"last_day", renewed.LastDay.Format(time.DateOnly))
	}

	return failed
}
