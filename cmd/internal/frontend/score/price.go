package score

import (
	"context"
	"fmt"
	"log/slog"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// KeepPrice returns the [gateway.Options.Confirm] of a server, which has nobody to ask. It refuses
// a price above the limit, or above the known price if there is no limit, and logs all other
// warnings.
func KeepPrice(log *slog.Logger) func(context.Context, gateway.Estimate) error {
	return func(ctx context.Context, e gateway.Estimate) error {
		rose := func(w gateway.Warning) bool { return w.Code == gateway.WarningPriceRose }
		if e.AboveLimit || !e.Limited && slices.ContainsFunc(e.Warnings, rose) {
			return fmt.Errorf("%w: %w: a question to %s costs %s units, which is more than you have "+
				"accepted", client.ErrRefused, client.ErrPrice, e.Name, e.Price)
		}

		for _, w := range e.Warnings {
			if w.Code == gateway.WarningKeyNotRenewed {
				log.WarnContext(ctx, "a model's key is not renewed", "code", w.Code, "text", w.Text)
			} else {
				log.WarnContext(ctx, "a model's terms are changing", "code", w.Code, "text", w.Text)
			}
		}
		return nil
	}
}
