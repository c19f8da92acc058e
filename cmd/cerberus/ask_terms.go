package main

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// attestRows returns the default mode of eval. It asks for no proof unless the Brain's price is
// paid on one, and does not wait for it then. A Brain without proofs is rerun.
func attestRows(ctx context.Context, o *opened, ref string) (client.AttestMode, error) {
	brain, err := o.Describe(ctx, ref)
	switch {
	case err != nil:
		return "", err
	case brain.Sealed(): // eval refuses it for want of the model
		return client.AttestDefault, nil
	case brain.Manifest().NeedsRerun():
		return client.AttestRerun, nil
	case brain.Price() == "":
		return client.AttestNone, nil
	}
	n, err := o.Network(ctx)
	if err != nil {
		return "", err
	}
	if n.GetTerms().GetPaidOn() == cerberusv1.PaidOn_PAID_ON_PROOF {
		return client.AttestLater, nil
	}
	return client.AttestNone, nil
}

// noticeBonds tells whoever pays for a question that it will wait.
func (g *globals) noticeBonds(ctx context.Context, o *opened, price string) error {
	if g.quiet {
		return nil
	}
	n, err := billing.NodeBonds(ctx, o.Client)
	if err != nil {
		return err
	}
	why, err := billing.Uncovered(n, price)
	if err != nil || why == "" {
		return err
	}
	o.progress.done()
	if _, err := fmt.Fprintf(g.err, "the question will wait: %s\n", why); err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}
