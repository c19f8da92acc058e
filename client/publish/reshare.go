package publish

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// correctionsMax bounds the records that correct the quotas after a change of members. One suffices
// unless an account uses up a member's share meanwhile.
const correctionsMax = 4

// Remainders describe how a change of members has affected the accounts of a seal.
type Remainders struct {
	// Kept is [SealTerms.KeepRemainders].
	Kept bool `json:"kept"`
	// Absent lists the earlier members whose counts are unknown. Their shares count as spent.
	Absent []abi.Address `json:"absent,omitempty"`
	// Accounts is sorted by address.
	Accounts []Remainder `json:"accounts"`
}

// A Remainder is the number of questions that an account can still ask.
type Remainder struct {
	// Account is the zero address for the pool.
	Account abi.Address `json:"account"`
	Before  uint64      `json:"before"`
	After   uint64      `json:"after"`
	// Gain is the number of questions that the account gets beyond those that it was granted, or
	// lacks if it is negative. Unlike After, it does not depend on the questions asked meanwhile.
	Gain int64 `json:"gain"`
	// KeepingQuota is the quota under which the account neither gains nor loses.
	KeepingQuota uint64 `json:"keeping_quota"`
}

// A resharing is a change of a seal's members, under the same secret.
type resharing struct {
	client *Client
	terms  SealTerms
	// from and to have only the name, kind and members of the records.
	from, to *seal.Record
	accounts map[abi.Address]*resharedAccount
	// absent has the reason for each member of from that has not reported.
	absent map[abi.Address]error
}

// A resharedAccount is an account with a quota, or the pool.
type resharedAccount struct {
	entitlement

	signed seal.Counts
	// oldQuota, before and signable are the quota and its remainders at the start.
	oldQuota, before, signable uint64
	// newQuota is that of the terms, or else oldQuota. fixed reports that the terms have set it.
	newQuota uint64
	fixed    bool
}

// changesMembers reports whether the given members replace the previous ones.
func (d *sealDraft) changesMembers(given []abi.Address) bool {
	return len(given) > 0 && !slices.Equal(sortedMembers(given), d.formerMembers())
}

// reshare is [sealDraft.renew] for terms that change the members or keep the remainders.
//
// Accounts go on asking while their quotas change. The fixed point is each account's total: the
// questions that it has asked plus those that it has left, which asking does not change. To keep
// the remainders, reshare proceeds as follows:
//
//  1. It reads the members' counts, and computes each total.
//  2. If a member that has quota left is to leave, it sets those quotas to 0 and reads the counts
//     again, because a member reports nothing once it has left.
//  3. It publishes the new members, with the quotas that leave each account the rest of its total.
//  4. The confirmations have newer counts. Questions that an old member has answered since step 1
//     may exceed its new share, and would then be a gain, so it repeats step 3 until no quota
//     changes.
//
// Each record is stored with the totals, so repeating an interrupted call completes it.
func (d *sealDraft) reshare(
	ctx context.Context, secret []byte, terms SealTerms,
) (*SealStatus, error) {
	r, err := d.beginResharing(ctx, terms)
	if err != nil {
		return nil, err
	}

	var status *SealStatus
	if terms.KeepRemainders {
		status, err = r.keepRemainders(ctx, d, secret)
	} else if status, err = d.renew(ctx, secret, r.nextTerms(terms)); err == nil {
		r.observeReports(status)
	}
	if err != nil {
		return nil, err
	}

	status.MembersChanged = !slices.Equal(r.from.Members, r.to.Members)
	status.Remainders = r.remainders()
	return status, nil
}

// beginResharing asks the previous members for their counts, and computes the accounts' totals.
func (d *sealDraft) beginResharing(ctx context.Context, terms SealTerms) (*resharing, error) {
	members, err := d.chooseMembers(ctx, terms.Members)
	if err != nil {
		return nil, err
	}
	previous := d.previous
	r := &resharing{
		client: d.client, terms: terms, accounts: map[abi.Address]*resharedAccount{},
		from:   &seal.Record{Name: d.record.Name, Kind: previous.Kind, Members: d.formerMembers()},
		to:     &seal.Record{Name: d.record.Name, Kind: previous.Kind, Members: members},
		absent: map[abi.Address]error{},
	}

	next := terms.quotas(previous.Quotas)
	for _, account := range append(slices.Collect(maps.Keys(next.Accounts)), abi.Address{}) {
		e, known := previous.Entitlements[account]
		a := &resharedAccount{
			entitlement: entitlement{Total: e.Total, Asked: seal.Counts{}, Kept: e.Kept},
			signed:      seal.Counts{}, fixed: terms.names(account),
			oldQuota: quotaIn(previous.Quotas, account), newQuota: quotaIn(next, account),
		}
		maps.Copy(a.Asked, e.Asked)
		if account != d.record.Author && (a.newQuota > 0 || known && !a.fixed) {
			r.accounts[account] = a
		}
	}

	d.client.conn.Emit(ctx, base.Event{Phase: "ask the members for their counts", Detail: d.record.Name})
	r.readCounts(ctx, d.current)

	// The total of an earlier change stands, unless the author has accepted its gain by changing
	// the members again.
	changes := !slices.Equal(r.from.Members, r.to.Members)
	for account, a := range r.accounts {
		a.before = r.from.Left(a.oldQuota, a.Asked)
		a.signable = r.from.Signable(a.oldQuota, a.Asked, a.signed)
		if _, known := previous.Entitlements[account]; !known || changes && !a.Kept {
			a.Total = r.from.Reach(a.oldQuota, a.Asked)
		}
		a.Kept = a.Kept || terms.KeepRemainders
	}
	return r, nil
}

// readCounts asks the members of the current record for their counts. A previous member that does
// not report is taken to have spent its shares.
func (r *resharing) readCounts(ctx context.Context, current *seal.Signed) {
	for _, member := range r.from.Members {
		r.absent[member] = errors.New("the cluster has an older record")
	}
	for _, u := range r.client.sealUsage(ctx, current) {
		if u.Err == nil {
			r.observe(u.Member, u.current)
		} else if r.absent[u.Member] != nil {
			r.absent[u.Member] = u.Err
		}
	}

	for member := range r.absent {
		r.spendShares(member)
	}
}

// spendShares raises a previous member's counts to its shares, and returns the accounts whose
// counts were lower.
func (r *resharing) spendShares(member abi.Address) (raised []abi.Address) {
	for account, a := range r.accounts {
		share := r.from.Shares(seal.Quotas{Anybody: a.oldQuota}, member).Anybody
		if share > a.Asked[member] {
			a.Asked[member] = share
			raised = append(raised, account)
		}
	}
	return raised
}

// observe records the counts that a member has reported.
func (r *resharing) observe(member abi.Address, counts memberCounts) {
	delete(r.absent, member)
	for account, a := range r.accounts {
		a.Asked[member] = counts.asked[account]
		a.signed[member] = counts.signed[account]
	}
}

// observeReports records the counts of the members that have confirmed a record.
func (r *resharing) observeReports(status *SealStatus) {
	for _, report := range status.Reports {
		if report.Confirmed {
			r.observe(report.Address, report.counts)
		}
	}
}

// keepingQuotas returns the quotas that keep the remainders, other than those that the terms set.
func (r *resharing) keepingQuotas() map[abi.Address]uint64 {
	quotas := map[abi.Address]uint64{}
	for account, a := range r.accounts {
		if !a.fixed {
			quotas[account] = a.quota(r.to)
		}
	}
	return quotas
}

// nextTerms adds the entitlements to terms for the new members, and any quotas that keep them.
func (r *resharing) nextTerms(terms SealTerms) SealTerms {
	terms.entitlements = entitlements{}
	for account, a := range r.accounts {
		if a.fixed {
			a.Total = r.to.Reach(a.newQuota, a.Asked)
		}
		terms.entitlements[account] = entitlement{a.Total, maps.Clone(a.Asked), a.Kept}
	}

	if r.terms.KeepRemainders {
		quotas := r.keepingQuotas()
		for account, quota := range quotas {
			r.accounts[account].newQuota = quota
		}
		terms.allow(quotas)
	}
	return terms
}

// keepRemainders performs the steps 2 to 4 of [sealDraft.reshare].
func (r *resharing) keepRemainders(
	ctx context.Context, d *sealDraft, secret []byte,
) (*SealStatus, error) {
	if err := r.check(ctx, d, secret); err != nil {
		return nil, err
	}

	incomplete := func(err error) error {
		return fmt.Errorf("%w; buyers may have too few or too many questions until you repeat the "+
			"command", err)
	}
	if err := r.drainLeaving(ctx); err != nil {
		return nil, incomplete(err)
	}

	terms := r.terms
	for corrections := 0; ; corrections++ {
		published := r.keepingQuotas()
		status, err := r.publish(ctx, r.nextTerms(terms))
		if err != nil {
			return nil, incomplete(err)
		}
		if corrections == correctionsMax || maps.Equal(published, r.keepingQuotas()) {
			return status, nil
		}
		terms = SealTerms{}
	}
}

// publish publishes a record, and observes the counts in its confirmations.
func (r *resharing) publish(ctx context.Context, terms SealTerms) (*SealStatus, error) {
	d, secret, err := r.client.draftRenewal(ctx, r.to.Name)
	if err != nil {
		return nil, err
	}
	status, err := d.renew(ctx, secret, terms)
	if err != nil {
		return nil, err
	}

	r.observeReports(status)
	return status, nil
}

// check refuses a change that cannot keep the remainders, before any record is published.
func (r *resharing) check(ctx context.Context, d *sealDraft, secret []byte) error {
	for _, member := range r.to.Members {
		if err := r.absent[member]; err != nil {
			return fmt.Errorf("%w: the remainders are unknown, because member %s has not reported its "+
				"counts (%s): retry when it responds, or name the other members with --member", client.ErrRefused,
				member, err.Error())
		}
	}

	err := r.client.eachOwnSeal(ctx, func(s *client.Seal, stored *authored) error {
		p := stored.Published
		if s.Name == r.to.Name || p == nil || p.SecretID != d.previous.SecretID || p.Quotas.Total() == 0 {
			return nil
		}
		return fmt.Errorf("%w: %s has the same secret as %s, so buyers could use their old shares there "+
			"and the new ones here: run `cerberus seal remove %[2]q` first", client.ErrUsage, s.Name, r.to.Name)
	})
	if err != nil {
		return err
	}

	terms := r.nextTerms(r.terms)
	if err := r.checkSignatures(); err != nil {
		return err
	}
	if _, err := r.client.checkSealPrice(ctx, terms); err != nil {
		return err
	}
	if err := d.applyTerms(ctx, d.previous.sealSubject, secret, terms); err != nil {
		return err
	}
	return d.findRecipients(ctx)
}

// checkSignatures refuses quotas that leave an account answers that no second member would sign.
// That happens if a single new member has the whole remainder, and the others have already signed
// more than the lowered quota.
func (r *resharing) checkSignatures() error {
	if r.to.Kind != seal.Brain {
		return nil
	}

	var errs []error
	for _, account := range slices.SortedFunc(maps.Keys(r.accounts), seal.CompareAddresses) {
		a := r.accounts[account]
		want := min(a.signable, r.to.Left(a.newQuota, a.Asked))
		if !a.fixed && r.to.Signable(a.newQuota, a.Asked, a.signed) < want {
			text := signatureShortage(r.to, account, a.newQuota, want, a.Asked, a.signed)
			errs = append(errs, fmt.Errorf("%w: with its remainder kept, %s", client.ErrRefused, text))
		}
	}
	return errors.Join(errs...)
}

// drainLeaving makes the counts of the leaving members final, by setting to 0 the quotas that can
// still be used there. The shares of a member that does not confirm this count as spent.
func (r *resharing) drainLeaving(ctx context.Context) error {
	paused := map[abi.Address]uint64{}
	for _, member := range r.from.Members {
		if slices.Contains(r.to.Members, member) {
			continue
		}
		for _, account := range r.spendShares(member) {
			if !r.accounts[account].fixed {
				paused[account] = 0
				r.absent[member] = errors.New("it has not confirmed the pause")
			}
		}
	}
	if len(paused) == 0 {
		return nil
	}

	terms := SealTerms{Members: r.from.Members, entitlements: entitlements{}}
	for account := range paused {
		a := r.accounts[account]
		terms.entitlements[account] = entitlement{a.Total, maps.Clone(a.Asked), true}
	}
	terms.allow(paused)
	_, err := r.publish(ctx, terms)
	return err
}

// remainders returns the outcome of the change.
func (r *resharing) remainders() *Remainders {
	result := &Remainders{
		Kept: r.terms.KeepRemainders, Accounts: []Remainder{},
		Absent: slices.SortedFunc(maps.Keys(r.absent), seal.CompareAddresses),
	}
	for _, account := range slices.SortedFunc(maps.Keys(r.accounts), seal.CompareAddresses) {
		a := r.accounts[account]
		remainder := Remainder{
			Account: account, Before: a.before, After: r.to.Left(a.newQuota, a.Asked),
			KeepingQuota: a.newQuota,
		}
		if !a.fixed {
			remainder.Gain = int64(r.to.Reach(a.newQuota, a.Asked)) - int64(a.Total)
			remainder.KeepingQuota = a.quota(r.to)
		}
		result.Accounts = append(result.Accounts, remainder)
	}
	return result
}
