package party

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// Signer returns the identity of the session's client, for the protocol's steps.
func (s *Session) Signer() protocol.Signer { return signer{s.Client} }

type signer struct{ *client.Client }

func (s signer) Sign(digest abi.Digest) identity.Signature { return s.Client.Sign(digest) }

// The following methods repeat their calls, since the cluster records each step once.

func (s *Session) sendOpening(ctx context.Context, o *protocol.Opening) error {
	terms := &cerberusv1.StudyTerms{
		Name: o.Name, EndsMs: o.EndsMS, Issuer: optional(o.Issuer), Minimum: o.Minimum, Most: o.Most,
	}
	for _, a := range o.Aggregators {
		terms.Aggregators = append(terms.Aggregators, a[:])
	}
	req := &cerberusv1.OpenStudyRequest{
		File: o.File, Nonce: o.Nonce, ReaderKey: o.ReaderKey, Terms: terms, Signature: o.Signature[:],
	}
	return s.Retry(ctx, func() error {
		if o.Pay > 0 {
			network, err := admin.New(s.Client).Network(ctx)
			if err != nil {
				return err
			}
			t := network.GetTerms()
			fee := ledger.StudyFee(o.Pay, ledger.Terms{
				Miner: t.GetMinerShare(), Validators: t.GetValidatorShare(), Owner: t.GetOwnerShare(),
				Fund: t.GetFundShare(),
			})
			terms.Pay = typed.Amount(o.Pay).String()
			req.MaxCost = typed.Amount(uint64(o.Seats()) * (o.Pay + fee)).String()
		}
		return s.Client.OpenStudy(ctx, req)
	})
}

func (s *Session) sendAcceptance(ctx context.Context, a *protocol.Acceptance) error {
	return s.Retry(ctx, func() error {
		return s.Client.AcceptStudy(ctx, &cerberusv1.AcceptStudyRequest{
			Study: a.Study[:], Key: a.Key, ReaderKey: a.ReaderKey, Signature: a.Signature[:],
		})
	})
}

func (s *Session) sendContribution(ctx context.Context, c *protocol.Contribution, blob []byte,
) error {
	req := &cerberusv1.ContributeRequest{
		Study: c.Study[:], Data: blob, Commitments: c.Commitments, Signature: c.Signature[:],
	}
	if !abi.Digest(c.Nullifier).IsZero() {
		req.Nullifier = c.Nullifier[:]
	}
	return s.Retry(ctx, func() error { return s.Client.Contribute(ctx, req) })
}

func (s *Session) sendShare(ctx context.Context, h *protocol.Share, blob []byte) error {
	return s.Retry(ctx, func() error {
		return s.Client.GiveShare(ctx, &cerberusv1.GiveShareRequest{
			Study: h.Study[:], Data: blob, Signature: h.Signature[:],
		})
	})
}

func (s *Session) sendEnding(ctx context.Context, e *protocol.Ending) error {
	return s.Retry(ctx, func() error {
		return s.Client.EndStudy(ctx, &cerberusv1.EndStudyRequest{
			Study: e.Study[:], Accused: optional(e.Accused), Reason: e.Reason, Signature: e.Signature[:],
		})
	})
}

// optional returns the bytes of an address, and none for zero.
func optional(a abi.Address) []byte {
	if a.IsZero() {
		return nil
	}
	return a[:]
}
