package publish

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// defaultSealValid is how long a record is valid unless its author says otherwise.
const defaultSealValid = 40 * 24 * time.Hour

// sealDraft is the next record of a seal, on its way from the author's terms to the log.
type sealDraft struct {
	client *Client
	conn   *connection.Contact
	stored *authored
	// current is the cluster's seal of this author and name, or nil.
	current *seal.Signed
	// price is that of current; empty if it is free.
	price string
	// previous is the last record that the store has published, or the result of
	// [sealDraft.recoverTerms] if the cluster has a newer one. Defaults come from here and never from
	// the node, which could send a record with a former member.
	previous *publishedSeal
	// lost is the reason for which the quotas of current are unknown.
	lost error
	// keepDates gives the record the dates of current, so that it does not renew the seal.
	keepDates bool
	// module is that of a Brain, or nil if the record only repeats its digest.
	module []byte

	record  seal.Record
	next    publishedSeal
	history *secretHistory
}

// draftSeal begins the next record of a name, with a serial above all that are known.
func (c *Client) draftSeal(ctx context.Context, name string) (*sealDraft, error) {
	if !abi.ValidName(name) {
		return nil, fmt.Errorf("%w: %q is not a valid name for a seal: use 1 to 64 letters from a to z, "+
			"digits, spaces, underscores, hyphens and dots", client.ErrUsage, name)
	}
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	if has := conn.Status.GetLevel(); has < level.Seals {
		return nil, fmt.Errorf("%w: this cluster has level %d, and seals need level %d: upgrade all "+
			"nodes and run `cerberus cluster upgrade`", client.ErrRefused, has, level.Seals)
	}
	stored, err := c.readAuthored(conn.Cluster, name)
	if err != nil {
		return nil, err
	}
	resp, err := c.conn.Seals.ListSeals(ctx, &cerberusv1.ListSealsRequest{Name: name})
	if err != nil {
		return nil, base.WrapRPC("list seals", err)
	}
	d := &sealDraft{
		client: c, conn: conn, stored: stored,
		record: seal.Record{Cluster: conn.Cluster, Name: name, Author: c.conn.Address()},
	}
	texts := resp.GetRemoved()
	for _, m := range resp.GetSeals() {
		texts, d.price = append(texts, m.GetRecord()), m.GetPrice()
	}
	var newest uint64
	for i, text := range texts {
		s, err := seal.Parse(text)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", client.ErrVerification, err)
		}
		live := i >= len(resp.GetRemoved())
		switch own := s.ID() == d.record.ID(); {
		case own && live:
			newest, d.current = max(newest, s.Serial), s
		case own:
			newest = max(newest, s.Serial)
		case live:
			return nil, fmt.Errorf("%w: the seal %s belongs to %s: only its author can change it, so "+
				"publish yours with another --name", client.ErrRefused, name, s.Author)
		}
	}
	return d, d.findPrevious(ctx, newest)
}

// findPrevious sets the previous record and the next serial, given the cluster's highest serial.
func (d *sealDraft) findPrevious(ctx context.Context, listed uint64) error {
	stored, r := d.stored, &d.record
	pins, err := connection.ReadTable[seals.Pin](d.client.conn.Store, connection.SealsFile)
	if err != nil {
		return err
	}
	newest := max(listed, pins[r.Cluster+"/"+r.Name].Newest[r.Author].Serial)
	r.Serial = max(newest, stored.Serial) + 1
	if p := stored.Pending; p != nil && d.current != nil && p.Record == d.current.Digest() {
		stored.Published = p
	}
	switch p := stored.Published; {
	case p != nil && p.Serial >= listed:
		d.previous = p
	case d.current == nil || d.current.Cluster != r.Cluster:
	case d.current.Serial < newest:
		d.lost = fmt.Errorf("the node has serial %d, but %d was seen before", d.current.Serial, newest)
	default:
		return d.recoverTerms(ctx)
	}
	return nil
}

// publish completes the draft, encrypts the secret to the members, and has the cluster log the
// signed record. upload sends the subject's public blobs. A draft must not be published twice.
//
// No transaction spans the author's store and the cluster, and an envelope cannot be taken back,
// so the steps are ordered to limit the harm of a failure between them:
//
//  1. The terms, the price and the members' keys are checked before anything is uploaded.
//  2. The serial and the secret's history are stored before the envelope or the record leaves
//     this machine. A node may keep both and still report an error. If the serial were used
//     again, two records would share it, and a member that has seen one refuses the other. If
//     the history were lost, a later record could grant a linear model's quotas once more at
//     other members (see [secretHistory.grant]). A model is archived at this point too, since the
//     cluster can serve it even if the response is lost.
//  3. The terms and the secret become the defaults of the next record only after the cluster has
//     accepted this one, so a rejected record changes no default.
//
// The price is not part of the record, and is set by a second command. Until then the seal is in
// service at its earlier price, or for free. An error from that command or from the last writes
// to the store therefore says that the serial is published.
func (d *sealDraft) publish(
	ctx context.Context, subject sealSubject, secret []byte, terms SealTerms, upload func() error,
) (*SealStatus, error) {
	c := d.client
	price, err := c.checkSealPrice(ctx, terms)
	if err != nil {
		return nil, err
	}
	if err := d.checkPricePause(ctx, price); err != nil {
		return nil, err
	}
	if err := d.applyTerms(ctx, subject, secret, terms); err != nil {
		return nil, err
	}
	if err := d.findRecipients(ctx); err != nil {
		return nil, err
	}
	contents := seal.Contents{Secret: secret, Quotas: d.next.Quotas}
	signed, envelope, err := seal.Seal(d.record, contents, d.next.Recipients, c.conn.Identity)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	if err := upload(); err != nil {
		return nil, err
	}
	if err := d.archive(ctx, secret); err != nil {
		return nil, err
	}
	// From here on the serial is used and the members may have the secret, whatever the node responds.
	d.next.Record = signed.Digest()
	d.stored.Serial, d.stored.Pending = signed.Serial, &d.next
	err = errors.Join(c.writeAuthored(d.stored), c.writeSealFile(d.history.path, d.history))
	if err != nil {
		return nil, err
	}
	if _, err := c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_ENVELOPE, signed.Envelope, envelope,
		nil,
		c.conn.Progress(ctx, "upload envelope")); err != nil {
		return nil, base.WrapRPC("upload the envelope", err)
	}
	published, err := c.sendSeal(ctx, &cerberusv1.PublishSealRequest{
		Record: signed.Text(), PartDigests: partDigests(subject.Parts), Brain: uint32(terms.Brain),
		AnyBrain: price > 0,
	})
	if err != nil {
		return nil, err
	}
	// The price is set even if the store fails, since the seal is in service by now.
	err = d.remember(signed, secret)
	if terms.Price != "" {
		err = errors.Join(err, c.setSealPrice(ctx, published, price))
	}
	if err != nil {
		return nil, fmt.Errorf("serial %d of %s is published, but: %w", signed.Serial, signed.Name, err)
	}
	status := c.sealStatus(ctx, d.conn, published, d.stored)
	status.MembersChanged = d.previous != nil && d.previous.SecretID == d.next.SecretID &&
		!slices.Equal(d.formerMembers(), signed.Members)
	if d.previous == nil && terms.QuotasFrom == "" {
		status.QuotasElsewhere = c.quotasElsewhere(signed.Cluster, signed.Name)
	}
	return status, nil
}

// formerMembers returns the members of d.previous, even if they are no default.
func (d *sealDraft) formerMembers() []abi.Address {
	if len(d.previous.Recipients) == 0 && d.current != nil {
		return d.current.Members
	}
	return d.previous.members()
}

// applyTerms fills the record from the terms and the previous record, and checks it against the
// history of the secret.
func (d *sealDraft) applyTerms(
	ctx context.Context, subject sealSubject, secret []byte, terms SealTerms,
) (err error) {
	if d.current != nil && d.current.Kind != subject.Kind {
		return fmt.Errorf("%w: %s is a sealed %s: publish this file with another --name, or run "+
			"`cerberus seal remove %[2]q` first", client.ErrUsage, d.current.Name, d.current.Kind)
	}
	if d.previous != nil && d.previous.Kind != subject.Kind {
		d.previous = nil // an admin has removed that seal
	}
	if d.lost != nil && len(terms.Allow) == 0 && terms.Anybody == nil && terms.QuotasFrom == "" {
		return d.lostQuotasError()
	}
	if d.lost != nil && terms.Warn != nil {
		terms.Warn(fmt.Sprintf("all quotas of %s but the given ones are dropped, because they cannot be "+
			"recovered: %v", d.record.Name, d.lost))
	}
	if name := terms.VersionOf; name != "" && name != d.record.Name {
		s, err := seals.Find(ctx, d.client.conn, name)
		if err != nil || s.Name != name || s.Author != d.record.Author {
			return cmp.Or(err, fmt.Errorf("%w: %s is not the name of one of your seals", client.ErrUsage, name))
		}
	}
	previous := cmp.Or(d.previous, &publishedSeal{Valid: defaultSealValid})
	quotas, err := d.inheritQuotas(terms.QuotasFrom, previous.Quotas)
	if err != nil {
		return err
	}
	d.next = publishedSeal{
		sealSubject: subject, Serial: d.record.Serial, Secret: abi.SumDigest(secret),
		Quotas: terms.quotas(quotas), Valid: cmp.Or(terms.Valid, previous.Valid),
		VersionOf: cmp.Or(terms.VersionOf, previous.VersionOf), Orders: previous.Orders, Renewable: true,
		Moves: previous.Moves,
	}
	if d.current == nil {
		d.next.VersionOf = cmp.Or(d.next.VersionOf, d.record.Name)
	}
	if err := d.next.Quotas.Validate(); err != nil {
		return fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	if d.next.Valid < 0 {
		return fmt.Errorf("%w: a seal cannot be valid for a negative time", client.ErrUsage)
	}
	now, r := d.client.conn.Now(), &d.record
	r.Kind, r.Subject, r.Date, r.LastDay = subject.Kind, subject.Digest, now, now.Add(d.next.Valid)
	if d.keepDates {
		r.Date, r.LastDay = d.current.Date, d.current.LastDay
	}
	if r.Members, err = d.chooseMembers(ctx, terms.Members); err != nil {
		return err
	}
	d.next.SecretID = r.SecretID(secret)
	d.carryEntitlements(previous, terms)
	d.history, err = d.client.readSecretHistory(r.Cluster, d.next.SecretID)
	switch {
	case err != nil:
		return err
	case subject.Kind == seal.List:
		return d.history.addHolders(r.Members)
	case subject.CopyAnswers > 0:
		if err := d.inheritGrants(terms.QuotasFrom); err != nil {
			return err
		}
		return d.history.grant(r, d.next.Quotas, subject.CopyAnswers, terms.AllowCopy)
	}
	return nil
}

// quotas returns the previous quotas with the changes of t.
func (t *SealTerms) quotas(previous seal.Quotas) seal.Quotas {
	q := seal.Quotas{Accounts: map[abi.Address]uint64{}, Anybody: previous.Anybody}
	maps.Copy(q.Accounts, previous.Accounts)
	maps.Copy(q.Accounts, t.Allow)
	for _, account := range t.Pooled {
		delete(q.Accounts, account)
	}
	if t.Anybody != nil {
		q.Anybody = *t.Anybody
	}
	return q
}

// chooseMembers returns the given members in order, else the previous ones, else the only node.
func (d *sealDraft) chooseMembers(ctx context.Context, given []abi.Address) ([]abi.Address, error) {
	members := sortedMembers(given)
	switch {
	case len(members) > seal.MembersMax:
		return nil, fmt.Errorf("%w: a seal has at most %d members, not %d", client.ErrUsage, seal.MembersMax,
			len(members))
	case len(members) > 0:
		return members, nil
	case d.previous != nil && len(d.previous.Recipients) > 0:
		return d.previous.members(), nil
	case d.previous != nil && d.stored.Published != nil:
		return nil, fmt.Errorf("%w: the members of %s have changed since this store published it: check "+
			"them with `cerberus seal show`, and pass each to `cerberus seal set` or `publish` with "+
			"--member", client.ErrUsage, d.record.Name)
	}
	nodes, err := d.client.admin.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	if self := d.conn.Status.GetNodeAddress(); len(nodes) == 1 && len(self) == abi.AddressBytes {
		return []abi.Address{abi.Address(self)}, nil
	}
	return nil, fmt.Errorf("%w: the cluster has %d nodes: name those that may hold the secret with "+
		"--member ADDRESS, and get each address from its operator", client.ErrUsage, len(nodes))
}

// sortedMembers returns members as a record lists them.
func sortedMembers(members []abi.Address) []abi.Address {
	return slices.Compact(slices.SortedFunc(slices.Values(members), seal.CompareAddresses))
}

// findRecipients asks each member for its recipient. For an absent member it uses the previous one.
func (d *sealDraft) findRecipients(ctx context.Context) error {
	d.client.conn.Emit(ctx, base.Event{Phase: "ask the members for their keys"})
	addresses := d.record.Members
	recipients, errs := make([]seal.Recipient, len(addresses)), make([]error, len(addresses))
	members.InParallel(addresses, func(i int, member abi.Address) {
		recipients[i], errs[i] = d.client.recipientOf(ctx, d.conn.Cluster, member)
		if errors.Is(errs[i], client.ErrUnreachable) && d.previous != nil {
			if j := slices.Index(d.previous.members(), member); j >= 0 {
				recipients[i], errs[i] = d.previous.Recipients[j], nil
			}
		}
	})
	d.next.Recipients = recipients
	return errors.Join(errs...)
}

// recipientOf returns a member's recipient, verified against the address that the author gave.
func (c *Client) recipientOf(
	ctx context.Context, cluster string, member abi.Address,
) (seal.Recipient, error) {
	conn, err := c.conn.Transport.DialMember(ctx, member)
	if err != nil {
		return seal.Recipient{}, err
	}
	defer conn.Close()
	resp, err := conn.Calls.GetRecipient(ctx, &cerberusv1.GetRecipientRequest{})
	if err != nil {
		return seal.Recipient{}, base.WrapRPC("ask member "+member.String()+" for its seal key", err)
	}
	r := seal.Recipient{Member: member, Text: resp.GetRecipient(), Signature: resp.GetSignature()}
	if err := r.Verify(cluster); err != nil {
		return seal.Recipient{}, fmt.Errorf("%w: %w", client.ErrVerification, err)
	}
	return r, nil
}

// remember stores the published record's terms and secret, and pins the record and its module.
func (d *sealDraft) remember(signed *seal.Signed, secret []byte) error {
	c := d.client
	if err := c.conn.Store.Write(d.stored.path+".secret", secret); err != nil {
		return err
	}
	d.stored.Published, d.stored.Pending = &d.next, nil
	if err := c.writeAuthored(d.stored); err != nil {
		return err
	}
	if signed.Kind == seal.Brain {
		if err := c.conn.PinModule(signed.Cluster, signed.Name, signed.Subject, true); err != nil {
			return err
		}
	}
	return seals.Remember(c.conn, signed, client.SealOptions{Author: signed.Author})
}

// checkSealPrice parses the price of the terms, and refuses one that the cluster cannot book.
func (c *Client) checkSealPrice(ctx context.Context, terms SealTerms) (typed.Amount, error) {
	if terms.Brain > abi.BrainsMax {
		return 0, fmt.Errorf("%w: slots have the numbers 1 to %d", client.ErrUsage, abi.BrainsMax)
	}
	price, err := typed.ParseAmount(cmp.Or(terms.Price, "0"))
	if err != nil {
		return 0, fmt.Errorf("%w: the price: %w", client.ErrUsage, err)
	}
	if price == 0 {
		return 0, nil
	}
	network, err := c.admin.Network(ctx)
	if err != nil {
		return 0, err
	}
	if network.GetTerms().GetPaidOn() == cerberusv1.PaidOn_PAID_ON_UNSPECIFIED {
		return 0, fmt.Errorf("%w: nothing has a price in this cluster: leave out --price, or ask an "+
			"admin to run `cerberus network use vendor`", client.ErrRefused)
	}
	return price, nil
}

// checkPricePause refuses a new price just after a restore. The cluster would accept the record and
// refuse the price, so the quotas could be used for free.
func (d *sealDraft) checkPricePause(ctx context.Context, price typed.Amount) error {
	if price == 0 || price.String() == d.price {
		return nil
	}
	health, err := d.client.admin.Health(ctx)
	if until := time.UnixMilli(health.GetPricesPausedUntilMs()); until.After(d.client.conn.Now()) {
		return fmt.Errorf("%w: prices cannot change so soon after a restore, so nothing was published: "+
			"retry after %s", client.ErrRefused, until.UTC().Format(time.RFC3339))
	}
	return err
}

// setSealPrice gives the slot of a seal its price, and updates s.
func (c *Client) setSealPrice(ctx context.Context, s *client.Seal, price typed.Amount) error {
	if cmp.Or(s.Price, "0") == price.String() {
		return nil
	}
	if _, err := c.admin.Act(ctx, &typed.SetPrice{Brain: uint64(s.Brain), Price: price}); err != nil {
		return err
	}
	if s.Price = ""; price > 0 {
		s.Price = price.String()
	}
	return nil
}

// partDigests returns digests as a log command lists them: sorted and without duplicates.
func partDigests(digests []abi.Digest) [][]byte {
	list := make([][]byte, len(digests))
	for i := range digests {
		list[i] = digests[i][:]
	}
	slices.SortFunc(list, bytes.Compare)
	return slices.CompactFunc(list, bytes.Equal)
}
