package publish

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/garbled"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// SealStatus is a seal with the details that the caller can learn.
type SealStatus struct {
	*client.Seal

	// Edition is the list's edition number; 0 for a Brain, or if the list's header cannot be read.
	Edition uint64 `json:"edition,omitempty"`
	// Version is the author's name for a Brain's model; empty for a list, or if the module cannot be
	// read.
	Version string `json:"version,omitempty"`
	// RenewsKeys is [client.Brain.RenewsKeys]. It is nil for a list, or if the module cannot be read.
	RenewsKeys *bool `json:"renews_keys,omitempty"`
	// GarbledBytes is [client.Brain.GarbledBytes], or 0 if the module cannot be read.
	GarbledBytes int `json:"garbled_bytes,omitempty"`
	// Quota is the remainder of the caller's own quota. It is nil for the author, and if no member
	// responds.
	Quota *client.Quota `json:"quota,omitempty"`
	// Problem says why clients refuse the seal, for example because it has expired; empty if valid.
	Problem string `json:"problem,omitempty"`
	// Quotas is nil unless this client's store has published the record, or the members report
	// them to the author.
	Quotas *SealQuotas `json:"quotas,omitempty"`
	// Reports has one element for each member if this client is the author, and is empty otherwise.
	Reports []MemberReport `json:"reports,omitempty"`
	// MembersChanged reports that this call has changed the members under the same secret. The shares
	// are divided anew and a new member begins at 0, so an account can exceed its quota.
	MembersChanged bool `json:"members_changed,omitempty"`
	// Remainders has each account's remainder before and after [Client.SetSeal], if that has changed
	// the members or was to keep the remainders.
	Remainders *Remainders `json:"remainders,omitempty"`
	// Totals has the accounts whose quota was set by [SealTerms.KeepRemainders], and is therefore not
	// the number of questions that they were granted. The zero address is the pool. Only the store
	// that has published the record knows them.
	Totals map[abi.Address]QuotaTotal `json:"totals,omitempty"`
	// Moving lists the moves that have closed a quota here, and must be repeated to complete them.
	Moving []Move `json:"moving,omitempty"`
	// QuotasElsewhere has the quotas that this client's store has published under the same name in
	// other clusters, by cluster ID; see [SealTerms.QuotasFrom]. It is set for the store's first
	// record in this cluster, and while the seal has no quotas.
	QuotasElsewhere map[string]SealQuotas `json:"quotas_elsewhere,omitempty"`
}

// Unconfirmed returns the members that were asked to confirm the seal and have not.
func (s *SealStatus) Unconfirmed() []abi.Address {
	var members []abi.Address
	for _, r := range s.Reports {
		if !r.Confirmed {
			members = append(members, r.Address)
		}
	}
	return members
}

// SealQuotas are numbers of questions under the secret of a seal, at all members together.
type SealQuotas struct {
	Accounts map[abi.Address]uint64 `json:"accounts,omitempty"`
	// Anybody is the pool that all other accounts share.
	Anybody uint64 `json:"anybody"`
}

// MemberReport is a member's response to the author of a seal.
type MemberReport struct {
	Address abi.Address `json:"address"`
	// Confirmed reports that the member has signed that it serves this record and no older one.
	// Otherwise it may still apply earlier quotas, and Problem names the failure.
	Confirmed bool   `json:"confirmed"`
	Problem   string `json:"problem,omitempty"`
	// Asked is the member's own count of the questions that each account has asked under the seal's
	// secret, and AskedByAnybody that of the pool.
	Asked          map[abi.Address]uint64 `json:"asked,omitempty"`
	AskedByAnybody uint64                 `json:"asked_by_anybody"`

	// counts has the answers and signatures of all accounts.
	counts memberCounts
}

// SealStatus returns the seal with a name or a slot's number, even if it has expired. It verifies
// the signature but pins nothing. It also asks each member for its confirmation and its counts if
// the caller is the author, and otherwise for the caller's quota.
func (c *Client) SealStatus(ctx context.Context, ref string) (_ *SealStatus, err error) {
	defer c.conn.Closing(ctx, &err)
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	s, err := seals.Find(ctx, c.conn, ref)
	if err != nil {
		return nil, err
	}
	stored, err := c.readAuthored(conn.Cluster, s.Name)
	if err != nil {
		return nil, err
	}
	return c.sealStatus(ctx, conn, s, stored), nil
}

func (c *Client) sealStatus(
	ctx context.Context, conn *connection.Contact, s *client.Seal, stored *authored,
) *SealStatus {
	status := &SealStatus{Seal: s}
	if err := s.Signed.Check(conn.Cluster, s.Name, c.conn.Now()); err != nil {
		status.Problem = err.Error()
	}
	if h := c.sealedHeader(ctx, s.Signed); h != nil {
		status.Edition = h.Edition
	}
	if module, manifest := seals.Module(ctx, c.conn, s); manifest != nil {
		status.Version = manifest.Version
		status.RenewsKeys = new(ckks.ModuleRenewsKeys(module))
		status.GarbledBytes = garbled.AnswerBytes(module)
	}
	if p := stored.Published; p != nil && p.Record == s.Signed.Digest() {
		status.Quotas = (*SealQuotas)(&p.Quotas)
		status.Totals = p.totals()
		status.Moving = p.incompleteMoves()
		if p.Quotas.Total() == 0 {
			status.QuotasElsewhere = c.quotasElsewhere(conn.Cluster, s.Name)
		}
	}
	if s.Author != c.conn.Address() {
		status.Quota = c.client.Quota(ctx, s)
		return status
	}
	if status.Quotas == nil {
		status.Quotas, _ = agreedQuotas(c.SealUsage(ctx, s)) // The confirmations name a failure.
	}
	c.conn.Emit(ctx, base.Event{Phase: "ask the members to confirm", Detail: s.Name})
	status.Reports = make([]MemberReport, len(s.Members))
	members.InParallel(s.Members, func(i int, member abi.Address) {
		report := &status.Reports[i]
		report.Address = member
		if err := c.confirmSeal(ctx, s.Signed, report); err != nil {
			report.Problem = err.Error()
		}
	})
	return status
}

// confirmSeal completes the report of the member at report.Address.
func (c *Client) confirmSeal(ctx context.Context, s *seal.Signed, report *MemberReport) error {
	resp, err := c.callConfirm(ctx, s, report.Address, false)
	if err != nil {
		return err
	}
	if !s.Confirmed(report.Address, resp.GetSignature()) {
		return fmt.Errorf("%w: the confirmation is not signed by the member", client.ErrVerification)
	}
	report.Confirmed, report.Asked = true, byAccount(resp.GetCounts())
	report.counts = countsOf(resp.GetCounts())
	report.AskedByAnybody = report.Asked[abi.Address{}]
	delete(report.Asked, abi.Address{})
	return nil
}
