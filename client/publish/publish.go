package publish

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// SealTerms specify a seal's members, quotas and price. A zero field keeps the value of the
// previous record that this client's store has published under the name. A store that has missed
// a record gets its quotas from the members. If that fails, terms without any quota are refused.
type SealTerms struct {
	// Name is the seal's name. Empty means that of the list or the Brain. [Client.SetSeal] ignores it.
	Name string
	// Members replace the nodes that hold the secret, 1 to 7. On a cluster of one node, that node is
	// the default. A list that loses a member needs a new key.
	Members []abi.Address
	// Allow sets the quotas of accounts, at most 1,024 in all. A quota is the total number of
	// questions under one secret, including those already asked. An account with 0 cannot use the
	// pool.
	Allow map[abi.Address]uint64
	// Pooled lists accounts that lose their own quota and use the pool again.
	Pooled []abi.Address
	// Anybody sets the pool that all other accounts share. It is 0 at first.
	Anybody *uint64
	// Valid is how long each record is valid, up to the end of a day in UTC. It is 40 days at first.
	Valid time.Duration
	// Brain is the slot under which questions are booked. A seal with a price and no slot takes the
	// lowest available one.
	Brain abi.BrainID
	// Price is the price of one question, in units, such as "0.1"; "0" makes questions free. It is
	// set in the log just after the record, which does not contain it.
	Price string
	// AllowCopy accepts quotas that are large enough to copy a linear model.
	AllowCopy bool
	// QuotasFrom is the ID of another cluster, such as a lost one, in which this client's store has
	// published the name. Accounts without a quota get the one that they had there. Counts begin at 0.
	QuotasFrom string
	// VersionOf makes the seal a kept version of another, whose sales then cover it; see
	// [Client.KeptSeals]. The seal's own name undoes that.
	VersionOf string
	// NoArchive keeps [Client.PublishSealedBrain] from adding an [ArchivedVersion], as suits a build
	// that is only tried out. Other methods ignore the field.
	NoArchive bool
	// Warn, if not nil, is called before a record drops quotas that the store could not recover.
	Warn func(text string) `json:"-"`
	// KeepRemainders makes [Client.SetSeal] choose quotas under which each account has as many
	// questions left as before the members changed, in this call or else in the last such change. A
	// quota in Allow or Anybody is taken as it is. Other methods ignore the field.
	KeepRemainders bool

	// entitlements replace those of the previous record, for the accounts that they name.
	entitlements entitlements
}

// SetSeal publishes a new record of a seal with changed terms, and with a new last day in any case.
// It needs a store that has published the seal's current list or model. A change of members also
// changes the accounts' remainders; see [SealStatus.Remainders] and [SealTerms.KeepRemainders].
func (c *Client) SetSeal(
	ctx context.Context, name string, terms SealTerms,
) (_ *SealStatus, err error) {
	defer c.conn.Closing(ctx, &err)
	d, secret, err := c.draftRenewal(ctx, name)
	if err != nil {
		return nil, err
	}
	if terms.KeepRemainders || d.changesMembers(terms.Members) {
		return d.reshare(ctx, secret, terms)
	}
	return d.renew(ctx, secret, terms)
}

// renew publishes the result of [Client.draftRenewal].
func (d *sealDraft) renew(
	ctx context.Context, secret []byte, terms SealTerms,
) (*SealStatus, error) {
	status, err := d.publish(ctx, d.previous.sealSubject, secret, terms, func() error { return nil })
	if refused, ok := errors.AsType[*client.RPCError](err); ok && refused.Reason == "unknown_blob" {
		advised := *refused
		advised.Message = "the cluster does not have the seal's newest files, as after a restore"
		advised.Field, advised.Fix = "", "To upload them, "+republishAdvice(d.record.Name)
		return nil, &advised
	}
	return status, err
}

func republishAdvice(name string) string {
	return fmt.Sprintf("run `cerberus seal publish FILE --name %q` with the newest file", name)
}

// draftRenewal begins the next record of a seal that this store has published, and returns its
// secret.
func (c *Client) draftRenewal(ctx context.Context, name string) (*sealDraft, []byte, error) {
	d, err := c.draftSeal(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	switch {
	case d.current == nil && d.previous != nil:
		return nil, nil, fmt.Errorf("%w; if a restore has dropped it, %s", seals.MissingError(name),
			republishAdvice(name))
	case d.current == nil:
		return nil, nil, seals.MissingError(name)
	case d.lost != nil:
		return nil, nil, d.lostQuotasError()
	case d.current.Cluster != d.conn.Cluster && d.previous == nil:
		return nil, nil, fmt.Errorf("%w: seal %s was restored from another cluster, without its files: %s",
			client.ErrUsage, name, republishAdvice(name))
	}
	secret, err := c.conn.Store.Read(d.stored.path + ".secret")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	if d.previous == nil || !abi.SumDigest(secret).Equal(d.previous.Secret) {
		return nil, nil, fmt.Errorf("%w: this store does not have the newest file of %s: use the "+
			"--home that published it, or %s, which keeps the quotas", client.ErrUsage, name, republishAdvice(name))
	}
	return d, secret, nil
}

// RemoveSeal takes a seal out of service and frees its name and slot. The caller must be its author
// or an admin. The store forgets the quotas and a list's key, which former members may keep. A
// model stays in the store as an [ArchivedVersion].
//
// Members learn of a removal from the log, which a dishonest leader can hold back until the seal's
// last day. With the store that published the seal, RemoveSeal therefore first publishes a record
// without quotas. It returns the members that have not confirmed such a record.
func (c *Client) RemoveSeal(ctx context.Context, name string,
) (unconfirmed []abi.Address, err error) {
	defer c.conn.Closing(ctx, &err)
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	s, err := seals.Find(ctx, c.conn, name)
	if err != nil {
		return nil, err
	}

	// Closing the seal drops the quotas that name its customers. A failure must not prevent the
	// removal, but the store then keeps the secret, which may be the only copy.
	stored, archiveErr := c.readAuthored(conn.Cluster, s.Name)
	if archiveErr == nil {
		archiveErr = c.archiveRetired(ctx, s.Name, stored)
	}

	unconfirmed = c.closeSeal(ctx, s)
	if _, err := c.conn.Seals.RemoveSeal(ctx,
		&cerberusv1.RemoveSealRequest{Name: s.Name}); err != nil {
		return nil, base.WrapRPC("remove seal", err)
	}
	if archiveErr != nil {
		return unconfirmed, fmt.Errorf("the seal %s is removed, but: %w", s.Name, archiveErr)
	}

	stored, err = c.readAuthored(conn.Cluster, s.Name)
	if err != nil || stored.Published == nil {
		return unconfirmed, err
	}
	stored.Published, stored.Pending = nil, nil
	return unconfirmed, errors.Join(c.writeAuthored(stored),
		c.conn.Store.Remove(stored.path+".secret"),
		seals.RefuseUnsealed(c.conn, s.Name, true))
}

// closeSeal tries to publish a record without quotas, and returns the members that have not
// confirmed it. A failure must not prevent the removal, so it only leaves all members unconfirmed.
func (c *Client) closeSeal(ctx context.Context, s *client.Seal) []abi.Address {
	d, secret, err := c.draftRenewal(ctx, s.Name)
	if err != nil {
		return s.Members
	}
	closed, err := d.renew(ctx, secret, SealTerms{
		Anybody: new(uint64), Pooled: slices.Collect(maps.Keys(d.previous.Quotas.Accounts)),
	})
	if err != nil {
		return s.Members
	}
	return closed.Unconfirmed()
}

// sendSeal asks a node to publish a record whose blobs are uploaded. Checking a large list can take
// the node longer than one call.
func (c *Client) sendSeal(
	ctx context.Context, req *cerberusv1.PublishSealRequest,
) (*client.Seal, error) {
	for {
		c.conn.Emit(ctx, base.Event{Phase: "publish the seal"})
		resp, err := c.conn.Seals.PublishSeal(ctx, req)
		err = base.WrapRPC("publish seal", err)
		if base.RefusedFor(err, "library_loading") && ctxtime.Sleep(ctx, base.PollInterval) == nil {
			continue
		}
		if err != nil {
			return nil, err
		}
		if !slices.Equal(resp.GetSeal().GetRecord(), req.GetRecord()) {
			return nil, fmt.Errorf("%w: another record has replaced the seal; see `cerberus seal show`",
				client.ErrRefused)
		}
		return seals.Parse(resp.GetSeal())
	}
}
