package party

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// cluster returns the ID of the pinned cluster.
func (s *Session) cluster(ctx context.Context) (id string, err error) {
	err = s.Retry(ctx, func() error {
		status, err := s.Client.Connect(ctx, false)
		id = hex.EncodeToString(status.GetClusterId())
		return err
	})
	return id, err
}

// digests lists the studies of a name, or all if it is empty, oldest first.
func (s *Session) digests(ctx context.Context, name string) ([]abi.Digest, error) {
	var list []*cerberusv1.Study
	err := s.Retry(ctx, func() (err error) {
		list, err = s.Client.Studies(ctx, name)
		return err
	})
	slices.SortStableFunc(list, byOpening)
	digests := make([]abi.Digest, len(list))
	for i, x := range list {
		digests[i] = digestOf(x.GetDigest())
	}
	return digests, err
}

func byOpening(a, b *cerberusv1.Study) int { return cmp.Compare(a.GetOpenedMs(), b.GetOpenedMs()) }

// load reads a study from the log, and verifies it.
func (s *Session) load(ctx context.Context, digest abi.Digest) (*Study, error) {
	status, err := s.Client.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	node, err := s.Client.Study(ctx, digest)
	if refused, ok := errors.AsType[*client.RPCError](err); ok && refused.Reason == "unknown_study" {
		return nil, refusal(ErrUnknown, "%w", err)
	}
	if err != nil {
		return nil, err
	}
	st, err := parseStudy(hex.EncodeToString(status.GetClusterId()), digest, node)
	if err != nil {
		return nil, unverified(Ref(abi.Printable(node.GetStudy().GetTerms().GetName(), 64), digest), err)
	}
	if st.File.People() || node.GetStudy().GetContributions() == 0 {
		return st, nil
	}
	_, err = s.contributions(ctx, st, false)
	return st, err
}

// parseStudy verifies a node's answer against the study's digest and the parties' signatures.
func parseStudy(cluster string, digest abi.Digest, node *cerberusv1.GetStudyResponse,
) (*Study, error) {
	o := node.GetOpening()
	terms, err := parseTerms(o.GetTerms())
	if err != nil {
		return nil, err
	}
	p, err := protocol.Load(cluster, protocol.Opening{
		Opening: signed.Opening{
			Study: digest, Owner: addressOf(node.GetStudy().GetOwner()), Terms: terms,
		},
		File: o.GetFile(), Nonce: o.GetNonce(), ReaderKey: o.GetReaderKey(),
		Signature: signatureOf(o.GetSignature()),
	})
	if err != nil {
		return nil, err
	}
	st := &Study{Study: p, Node: node}
	if e := node.GetEndorsement(); e != nil {
		st.Log.Endorsement = &protocol.Endorsement{
			Endorsement: signed.Endorsement{
				Study: digest, Issuer: p.File.Issuer, Members: digestOf(e.GetMembersDigest()),
				Policy: e.GetPolicy(),
			},
			Signature: signatureOf(e.GetSignature()),
		}
		if err := p.Endorsed(&st.Log); err != nil {
			return nil, err
		}
	}
	if len(node.GetAggregators()) != len(p.File.Aggregators) {
		return nil, errors.New("the log does not have the aggregators of the file")
	}
	for i, a := range node.GetAggregators() {
		if err := st.addSteps(p.File.Aggregators[i], a); err != nil {
			return nil, err
		}
	}
	if e := node.GetStudy().GetEnd(); len(e.GetSignature()) > 0 {
		st.Ending = &protocol.Ending{
			Ending: signed.Ending{
				Study: digest, Party: addressOf(e.GetParty()), Accused: addressOf(e.GetAccused()),
				Reason: e.GetReason(),
			},
			Signature: signatureOf(e.GetSignature()),
		}
		if !st.IsReader(st.Ending.Party) { // an admin, whose role only the cluster knows
			return st, signed.Verify(&st.Ending.Ending, e.GetSignature())
		}
		return st, p.VerifyEnding(*st.Ending)
	}
	return st, nil
}

func parseTerms(t *cerberusv1.StudyTerms) (signed.Terms, error) {
	pay, err := typed.ParseAmount(cmp.Or(t.GetPay(), "0"))
	if err != nil {
		return signed.Terms{}, fmt.Errorf("the pay in the log: %w", err)
	}
	terms := signed.Terms{
		Name: t.GetName(), EndsMS: t.GetEndsMs(), Pay: uint64(pay), Issuer: addressOf(t.GetIssuer()),
		Minimum: t.GetMinimum(), Most: t.GetMost(),
	}
	for _, a := range t.GetAggregators() {
		terms.Aggregators = append(terms.Aggregators, addressOf(a))
	}
	return terms, nil
}

// addSteps verifies the messages of one aggregator, and adds them to the study's log.
func (st *Study) addSteps(who abi.Address, steps *cerberusv1.StudyAggregator) error {
	var errs []error
	verify := func(what string, statement signed.Statement, signature []byte) attest.Signature {
		if err := signed.Verify(statement, signature); err != nil {
			errs = append(errs, fmt.Errorf("the %s in the log: %w", what, err))
		}
		return signatureOf(signature)
	}
	if a := steps.GetAcceptance(); a != nil {
		m := signed.Acceptance{
			Study: st.Digest, Aggregator: who, Key: a.GetKey(), ReaderKey: a.GetReaderKey(),
		}
		st.Log.Acceptances = append(st.Log.Acceptances,
			protocol.Acceptance{Acceptance: m, Signature: verify("key", &m, a.GetSignature())})
	}
	if c := steps.GetCheck(); c != nil {
		m := signed.Check{
			Study: st.Digest, Aggregator: who, List: digestOf(c.GetListDigest()), Refused: c.GetRefused(),
		}
		st.Log.Checks = append(st.Log.Checks,
			protocol.Check{Check: m, Signature: verify("check", &m, c.GetSignature())})
	}
	if h := steps.GetShare(); h != nil {
		m := signed.Share{
			Study: st.Digest, Aggregator: who, List: digestOf(steps.GetCheck().GetListDigest()),
			Blob: digestOf(h.GetBlobDigest()),
		}
		st.Log.Shares = append(st.Log.Shares,
			protocol.Share{Share: m, Signature: verify("share", &m, h.GetSignature())})
	}
	return errors.Join(errs...)
}

// Contributions puts the contributions that were not withdrawn into st.Log. With data, which only
// readers get, it also returns their blobs. It verifies the signatures of sites, and leaves those
// of people to the protocol's steps.
func (s *Session) Contributions(ctx context.Context, st *Study, data bool,
) (blobs protocol.Blobs, err error) {
	err = s.Retry(ctx, func() (err error) {
		blobs, err = s.contributions(ctx, st, data)
		return err
	})
	return blobs, err
}

func (s *Session) contributions(ctx context.Context, st *Study, data bool) (protocol.Blobs, error) {
	list, err := s.Client.Contributions(ctx, st.Digest, data)
	if err != nil {
		return nil, err
	}
	blobs := make(map[abi.Digest][]byte)
	st.Log.Contributions = nil
	for _, c := range list {
		if len(c.GetWithdrawalSignature()) > 0 {
			continue
		}
		m := signed.Contribution{
			Study: st.Digest, Contributor: addressOf(c.GetContributor()),
			Nullifier: digestOf(c.GetNullifier()), Blob: digestOf(c.GetBlobDigest()),
			Commitments: c.GetCommitments(),
		}
		if !st.File.People() {
			if err := signed.Verify(&m, c.GetSignature()); err != nil {
				return nil, unverified(st.Ref(), fmt.Errorf("a contribution in the log: %w", err))
			}
		}
		st.Log.Contributions = append(st.Log.Contributions,
			protocol.Contribution{Contribution: m, Signature: signatureOf(c.GetSignature())})
		if data {
			blobs[m.Blob] = c.GetData()
		}
	}
	return func(digest abi.Digest) ([]byte, error) {
		if blob, ok := blobs[digest]; ok {
			return blob, nil
		}
		return nil, fmt.Errorf("blob %s was not fetched", digest.Short())
	}, nil
}

// shareBlobs fetches each blob when it is needed.
func (s *Session) shareBlobs(ctx context.Context, st *Study) protocol.Blobs {
	return func(digest abi.Digest) (blob []byte, err error) {
		err = s.Retry(ctx, func() (err error) {
			blob, err = s.Client.StudyBlob(ctx, st.Digest, digest)
			return err
		})
		return blob, err
	}
}

// digestOf, addressOf and signatureOf return zero for a field of another length. Verification then
// fails, unless the field was signed as zero.
func digestOf(b []byte) (d abi.Digest) {
	fill(d[:], b)
	return d
}

func addressOf(b []byte) (a abi.Address) {
	fill(a[:], b)
	return a
}

func signatureOf(b []byte) (s attest.Signature) {
	fill(s[:], b)
	return s
}

func fill(field, b []byte) {
	if len(b) == len(field) {
		copy(field, b)
	}
}
