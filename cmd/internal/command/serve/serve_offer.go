package serve

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/offer"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// readOffer replaces an argument that names an offer with the reference to its model.
func (f *scoreFlags) readOffer(env *cli.Env, c *cobra.Command) (err error) {
	names := f.config.Names
	if !slices.ContainsFunc(names, offer.IsPath) {
		return env.NoticeOfferName(names[0])
	}
	if len(names) > 1 {
		return usage.Errorf("an offer must be the only argument, because it chooses the nodes and the " +
			"author; start a server for each")
	}

	f.offer, err = env.ReadOffer(c, names[0], &f.Open)
	if err != nil {
		return err
	}

	f.config.Names = []string{f.offer.Ref()}
	return nil
}

// checkOffer checks the offer, if there is one, before the server starts. No retry would help.
func (f *scoreFlags) checkOffer(conn *cli.Conn) error {
	if f.offer == nil {
		return nil
	}
	if err := f.offer.Check(conn); err != nil {
		return err
	}

	f.config.Log.Info("read the offer; a start after its last day needs a new one",
		"model", f.offer.Name, "author", f.offer.Author.String(),
		"last_day", f.offer.LastDay.Format(time.DateOnly))
	return nil
}

// acceptOffer compares the offer, if there is one, with the cluster, and pins it.
func (f *scoreFlags) acceptOffer(ctx context.Context, conn *cli.Conn) error {
	if f.offer == nil {
		return nil
	}

	warning, err := f.offer.Accept(ctx, conn)
	if warning != "" {
		f.config.Log.WarnContext(ctx, "the price differs from the offer", "text", warning)
	}
	return err
}
