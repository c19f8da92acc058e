package seller

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// UseVendorTerms gives a cluster without prices the terms "vendor".
func UseVendorTerms(ctx context.Context, c *client.Client) error {
	network, err := admin.New(c).Network(ctx)
	if err != nil || network.GetTerms().GetPaidOn() != cerberusv1.PaidOn_PAID_ON_UNSPECIFIED {
		return err
	}

	terms, err := billing.PresetTerms(billing.PresetVendor)
	if err != nil {
		return err
	}
	if err := admin.New(c).SetNetwork(ctx, terms); err != nil {
		return fmt.Errorf("--vendor: %w", err)
	}
	return nil
}
