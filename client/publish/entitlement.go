package publish

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// A QuotaTotal describes an account whose quota was set to keep its remainder.
type QuotaTotal struct {
	// Granted is the number of questions that the account may ask in all.
	Granted uint64 `json:"granted"`
	// AskedOfFormer is the part of them that former members have counted.
	AskedOfFormer uint64 `json:"asked_of_former_members"`
}

// An entitlement is the author's record of an account across a change of members. After such a
// change, the quota in the envelope no longer says how many questions the account gets: a member
// may have counted more than its new share, and the counts of a former member are out of reach.
type entitlement struct {
	// Total is the number of questions that the account was granted under the secret.
	Total uint64 `json:"total"`
	// Asked has the counts at the last change, including those of former members. A member whose
	// count exceeds its share answers nothing, so the counts that matter stay current.
	Asked seal.Counts `json:"asked,omitempty"`
	// Kept reports that the quota is derived from Total. Otherwise the author has not asked for that.
	Kept bool `json:"kept,omitempty"`
}

// entitlements are by account, with the pool under the zero address.
type entitlements map[abi.Address]entitlement

// quota returns the quota under which the members of r answer the rest of e.Total.
func (e entitlement) quota(r *seal.Record) uint64 {
	return r.QuotaFor(e.Total-min(e.Total, e.Asked.Sum()), e.Asked)
}

// quotaIn returns the quota of an account, or of the pool for the zero address.
func quotaIn(q seal.Quotas, account abi.Address) uint64 {
	if account.IsZero() {
		return q.Anybody
	}
	return q.Accounts[account]
}

// names reports whether the terms set or remove the quota of an account, or that of the pool.
func (t *SealTerms) names(account abi.Address) bool {
	if account.IsZero() {
		return t.Anybody != nil
	}
	_, allowed := t.Allow[account]
	return allowed || slices.Contains(t.Pooled, account)
}

// allow adds quotas to the terms, with the pool under the zero address. It leaves the caller's map
// unchanged.
func (t *SealTerms) allow(quotas map[abi.Address]uint64) {
	allow := map[abi.Address]uint64{}
	maps.Copy(allow, t.Allow)
	for account, quota := range quotas {
		if account.IsZero() {
			t.Anybody = &quota
		} else {
			allow[account] = quota
		}
	}
	t.Allow = allow
}

// carryEntitlements sets the entitlements of the next record, whose quotas and members are known.
// A new secret has no counts, so there a quota that was derived from a total becomes that total.
func (d *sealDraft) carryEntitlements(previous *publishedSeal, terms SealTerms) {
	next := entitlements{}
	for account, e := range previous.Entitlements {
		switch newSecret, named := previous.SecretID != d.next.SecretID, terms.names(account); {
		case newSecret && (named || !e.Kept):
		case newSecret && account.IsZero():
			d.next.Quotas.Anybody = min(e.Total, seal.QuotaMax)
		case newSecret:
			d.next.Quotas.Accounts[account] = min(e.Total, seal.QuotaMax)
		case named:
			next.follow(account, e, &d.record, quotaIn(d.next.Quotas, account))
		default:
			next[account] = e
		}
	}

	maps.Copy(next, terms.entitlements)
	d.next.Entitlements = next
}

// follow adds the entitlement of an account whose quota the author has replaced, if later sales
// still depend on its counts.
func (m entitlements) follow(account abi.Address, e entitlement, r *seal.Record, quota uint64) {
	if e.Kept && quota > 0 {
		e.Total = r.Reach(quota, e.Asked)
		m[account] = e
	}
}

// recoverEntitlements adapts the entitlements of a stored record to the quotas that p has recovered
// for the newer record r. They are lost if the members or the secret have changed.
func (p *publishedSeal) recoverEntitlements(stored *publishedSeal, r *seal.Signed) {
	p.Entitlements = entitlements{}
	if len(p.Recipients) == 0 || p.Digest != r.Subject {
		return
	}

	for account, e := range stored.Entitlements {
		if quota := quotaIn(p.Quotas, account); quota == quotaIn(stored.Quotas, account) {
			p.Entitlements[account] = e
		} else {
			p.Entitlements.follow(account, e, &r.Record, quota)
		}
	}
}

// saleTerms returns the terms that give an account further questions. A member that has counted
// more than its share absorbs its part of a higher quota, so a derived quota rises by more than
// the questions.
func (p *publishedSeal) saleTerms(account abi.Address, questions uint64) SealTerms {
	quota := p.Quotas.Accounts[account]
	terms := SealTerms{Allow: map[abi.Address]uint64{account: quota + questions}}
	e, found := p.Entitlements[account]
	if !found {
		return terms
	}

	if e.Kept && quota+questions <= seal.QuotaMax {
		r := &seal.Record{Members: p.members()}
		terms.Allow[account] = r.QuotaFor(r.Left(quota, e.Asked)+questions, e.Asked)
	}
	e.Total += questions
	terms.entitlements = entitlements{account: e}
	return terms
}

// totals returns [SealStatus.Totals].
func (p *publishedSeal) totals() map[abi.Address]QuotaTotal {
	var totals map[abi.Address]QuotaTotal
	for account, e := range p.Entitlements {
		if !e.Kept {
			continue
		}

		total := QuotaTotal{Granted: e.Total, AskedOfFormer: e.Asked.Sum()}
		for _, r := range p.Recipients {
			total.AskedOfFormer -= e.Asked[r.Member]
		}
		if totals == nil {
			totals = map[abi.Address]QuotaTotal{}
		}
		totals[account] = total
	}
	return totals
}

// signatureWarnings returns a warning if the published draft has a derived quota for an account,
// under which the members cannot sign all of its remainder.
func (d *sealDraft) signatureWarnings(status *SealStatus, account abi.Address) []string {
	if !d.next.Entitlements[account].Kept || d.record.Kind != seal.Brain ||
		len(status.Unconfirmed()) > 0 {
		return nil
	}

	asked, signed := seal.Counts{}, seal.Counts{}
	for _, report := range status.Reports {
		asked[report.Address] = report.counts.asked[account]
		signed[report.Address] = report.counts.signed[account]
	}
	quota := quotaIn(d.next.Quotas, account)
	left := d.record.Left(quota, asked)
	if d.record.Signable(quota, asked, signed) == left {
		return nil
	}
	return []string{signatureShortage(&d.record, account, quota, left, asked, signed)}
}

// signatureShortage describes a quota under which fewer than want answers can get a second
// signature, and names the lowest quota that suffices.
func signatureShortage(
	r *seal.Record, account abi.Address, quota, want uint64, asked, signed seal.Counts,
) string {
	low, high := quota, uint64(seal.QuotaMax)
	for low < high {
		middle := low + (high-low)/2
		if r.Signable(middle, asked, signed) >= want {
			high = middle
		} else {
			low = middle + 1
		}
	}

	name := account.String()
	if account.IsZero() {
		name = "anybody"
	}
	return fmt.Sprintf("%s can get a second signature for only %d of its %d questions to %s, because "+
		"the quota also limits each member's signatures: have at least two new members, or pass "+
		"`--allow %[1]s=%[5]d` to `cerberus seal set`, which leaves it %[6]d questions", name,
		r.Signable(quota, asked, signed), want, r.Name, low, r.Left(low, asked))
}
