package publish

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// SealUsage is a member's report to the author of a seal.
type SealUsage struct {
	Member abi.Address
	// Err is the reason for which the member has not reported. The fields below are then empty.
	Err error
	// Quotas are those of the seal's current record.
	Quotas SealQuotas
	// Totals is [SealStatus.Totals], and comes from the author's store.
	Totals map[abi.Address]QuotaTotal
	// Seals are the seal and all others that have shared a key or model with one of them at this
	// member, each by the digest that its receipts have in place of a module.
	Seals []abi.Digest
	// Asked has the questions that the member has counted for Seals, under all their keys or models.
	// The zero address is the pool.
	Asked map[abi.Address]uint64

	// current has the counts under the seal's current secret.
	current memberCounts
}

// SealUsage asks each member of a seal for its report, even if the seal has expired. The client
// must be the author, and the seal a result of this client.
func (c *Client) SealUsage(ctx context.Context, s *client.Seal) []SealUsage {
	return c.sealUsage(ctx, s.Signed)
}

func (c *Client) sealUsage(ctx context.Context, s *seal.Signed) []SealUsage {
	list := make([]SealUsage, len(s.Members))
	_, err := c.conn.Connect(ctx, false)
	members.InParallel(s.Members, func(i int, member abi.Address) {
		if list[i] = (SealUsage{Member: member, Err: err}); err == nil {
			list[i].Err = c.readUsage(ctx, s, &list[i])
		}
	})
	return list
}

// readUsage completes the report of u.Member.
func (c *Client) readUsage(ctx context.Context, s *seal.Signed, u *SealUsage) error {
	resp, err := c.callConfirm(ctx, s, u.Member, true)
	if err != nil {
		return err
	}
	if len(resp.GetQuotas()) == 0 {
		return fmt.Errorf("%w: member %s needs an upgrade to report quotas", client.ErrRefused, u.Member)
	}
	q := seal.Quotas{Accounts: byAccount(resp.GetQuotas())}
	q.Anybody = q.Accounts[abi.Address{}]
	delete(q.Accounts, abi.Address{})
	if q.Validate() != nil || !s.Reported(u.Member, q, resp.GetSignature()) {
		return fmt.Errorf("%w: the quotas are invalid or not signed by %s", client.ErrVerification, u.Member)
	}
	u.Quotas, u.Asked = SealQuotas(q), byAccount(resp.GetTotals())
	stored, err := c.readAuthored(s.Cluster, s.Name)
	if err != nil {
		return err
	}
	if p := stored.Published; p != nil && p.Record == s.Digest() {
		u.Totals = p.totals()
	}
	u.current = countsOf(resp.GetCounts())
	for _, id := range resp.GetSeals() {
		if digest, err := abi.DigestFromBytes(id); err == nil {
			u.Seals = append(u.Seals, digest)
		}
	}
	return nil
}

func (c *Client) callConfirm(
	ctx context.Context, s *seal.Signed, member abi.Address, reportOnly bool,
) (*cerberusv1.ConfirmSealResponse, error) {
	conn, err := c.conn.Transport.DialMember(ctx, member)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	digest := s.Digest()
	resp, err := conn.Calls.ConfirmSeal(ctx, &cerberusv1.ConfirmSealRequest{
		Call:       &cerberusv1.SealCall{Name: s.Name, SealDigest: digest[:], Member: member[:]},
		ReportOnly: reportOnly,
	})
	return resp, base.WrapRPC("confirm the seal", err)
}

// byAccount returns quotas or counts as a map, with the pool under the zero address.
func byAccount[T interface {
	GetAccount() []byte
	GetQuestions() uint64
}](list []T) map[abi.Address]uint64 {
	m := map[abi.Address]uint64{}
	for _, item := range list {
		var account abi.Address
		copy(account[:], item.GetAccount())
		m[account] = min(item.GetQuestions(), seal.QuotaMax)
	}
	return m
}

// memberCounts are one member's counts under one secret, with the pool under the zero address.
type memberCounts struct{ asked, signed map[abi.Address]uint64 }

func countsOf(list []*cerberusv1.SealCount) memberCounts {
	counts := memberCounts{asked: byAccount(list), signed: map[abi.Address]uint64{}}
	for _, count := range list {
		var account abi.Address
		copy(account[:], count.GetAccount())
		counts.signed[account] = count.GetSignatures()
	}
	return counts
}

// agreedQuotas returns the quotas on which all reporting members agree. They read the same
// envelope, so one report suffices, unless another member knows of a newer record.
func agreedQuotas(reports []SealUsage) (q *SealQuotas, err error) {
	for _, u := range reports {
		switch {
		case base.RefusedFor(u.Err, "seal_replaced"):
			return nil, u.Err
		case u.Err != nil:
			err = errors.Join(err, u.Err)
		case q == nil:
			q = &u.Quotas
		case q.Anybody != u.Quotas.Anybody || !maps.Equal(q.Accounts, u.Quotas.Accounts):
			return nil, fmt.Errorf("%w: the members report different quotas", client.ErrVerification)
		}
	}
	if q == nil {
		return nil, err
	}
	return q, nil
}
