package publish

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
)

// CopySeal offers the current model or list of a seal under a second name, with the same members,
// quotas and price, so that it stays available when the first name gets a new one. Both names count
// against the same quotas. It needs the store with which the seal was last published.
func (c *Client) CopySeal(ctx context.Context, name, newName string) (_ *SealStatus, err error) {
	defer c.conn.Closing(ctx, &err)
	from, secret, err := c.draftRenewal(ctx, name)
	if err != nil {
		return nil, err
	}
	to, err := c.draftSeal(ctx, newName)
	if err != nil {
		return nil, err
	}
	old := from.previous
	if newName == name || to.current != nil && to.current.Subject != old.Digest {
		return nil, fmt.Errorf("%w: the seal %s exists; choose another name for the previous version",
			client.ErrUsage, newName)
	}
	// A price takes effect after its record, so the quotas follow in a second one.
	terms := SealTerms{Members: old.members(), Valid: old.Valid, Price: from.price}
	_, err = to.publish(ctx, old.sealSubject, secret, terms, func() error { return nil })
	if err != nil {
		return nil, err
	}
	return c.SetSeal(ctx, newName, SealTerms{
		Allow: old.Quotas.Accounts, Anybody: &old.Quotas.Anybody, entitlements: old.Entitlements,
	})
}
