package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// recoverTerms sets d.previous for a store that has missed the current record, such as a restored
// backup. It sets d.lost instead if the members do not report the quotas.
//
// The secret remains known only if the record still has the stored subject. The members remain
// the default only if they are the stored ones, because a node could present any record since the
// backup, including one with a former member.
func (d *sealDraft) recoverTerms(ctx context.Context) error {
	r := d.current
	reports := d.client.sealUsage(ctx, r)
	var quotas *SealQuotas
	if quotas, d.lost = agreedQuotas(reports); quotas == nil {
		return nil
	}
	p := *cmp.Or(d.stored.Published, new(publishedSeal))
	p.Quotas, p.Valid = seal.Quotas(*quotas), r.LastDay.Sub(r.Date)
	p.Moves = nil // A missed record may already have granted their remainders.
	if d.previous = &p; !slices.Equal(p.members(), r.Members) {
		p.Recipients = nil
	}
	p.recoverEntitlements(d.stored.Published, r)
	if p.Digest == r.Subject {
		return d.recoverHistory(reports)
	}
	p.sealSubject = sealSubject{Kind: r.Kind, Digest: r.Subject}
	p.Secret, p.SecretID = abi.Digest{}, abi.Digest{}
	return d.recoverKept(ctx)
}

// recoverHistory adds the disclosures of the missed records to the history of the secret. Of a
// quota that was granted and withdrawn since the backup, only the counts remain.
func (d *sealDraft) recoverHistory(reports []SealUsage) error {
	r, p := d.current, d.previous
	h, err := d.client.readSecretHistory(r.Cluster, p.SecretID)
	if err != nil {
		return err
	}
	for _, u := range reports {
		if r.Kind == seal.List && !slices.Contains(h.Holders, u.Member) {
			h.Holders = append(h.Holders, u.Member)
		}
		if p.CopyAnswers > 0 && !h.AllowCopy {
			asked := seal.Quotas{Accounts: u.current.asked, Anybody: u.current.asked[abi.Address{}]}
			delete(asked.Accounts, abi.Address{})
			delete(asked.Accounts, r.Author)
			h.raise(u.Member, r.Shares(p.Quotas, u.Member))
			h.raise(u.Member, asked)
		}
	}
	return d.client.writeSealFile(h.path, h)
}

// recoverKept handles a release that the store has missed. It copies the stored secret to the
// names that keep its version, before the next record overwrites it.
func (d *sealDraft) recoverKept(ctx context.Context) error {
	c, old := d.client, d.stored.Published
	secret, err := c.conn.Store.Read(d.stored.path + ".secret")
	if old == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return c.eachOwnSeal(ctx, func(s *client.Seal, stored *authored) error {
		if s.Subject != old.Digest || stored.Serial != 0 || stored.Published != nil {
			return nil
		}
		p := *old
		p.Serial, p.VersionOf, stored.Published = 0, d.record.Name, &p
		if err := c.conn.Store.Write(stored.path+".secret", secret); err != nil {
			return err
		}
		return c.writeAuthored(stored)
	})
}

// lostQuotasError refuses a record that would drop quotas that could not be recovered.
func (d *sealDraft) lostQuotasError() error {
	return fmt.Errorf("%w: this store lacks the current quotas of %s, and cannot recover them "+
		"(%s): retry when the members respond, use the --home that published them, or replace all "+
		"quotas with `cerberus seal publish FILE --allow ADDRESS=N`", client.ErrUsage, d.record.Name,
		d.lost.Error())
}
