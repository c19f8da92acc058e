package host_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/credential/credentialtest"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// skippingClock is the real time plus an offset that a test sets.
type skippingClock struct{ ahead atomic.Int64 }

func (c *skippingClock) now() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) }

func (c *skippingClock) skipTo(at time.Time) { c.ahead.Store(int64(time.Until(at))) }

// studyParty is an account with its client and its keys for one study.
type studyParty struct {
	*client.Client

	signer      *identity.Key
	key, reader protocol.Key
}

// studyRig plays a study through the client's methods. Only the owner has a role.
type studyRig struct {
	t           *testing.T
	base        *client.Client
	now         func() time.Time
	cluster     string
	ends        time.Time
	owner       studyParty
	aggregators []studyParty
	study       *protocol.Study
	opening     *cerberusv1.OpenStudyRequest
	log         protocol.Log
	policy      *credential.Policy
}

func newStudyRig(t *testing.T, nodes string, admin *identity.Key, now func() time.Time) *studyRig {
	t.Helper()
	base, err := client.New(client.Config{Node: nodes, Now: now})
	succeed(t, err)
	t.Cleanup(base.Close)
	status, err := base.Connect(t.Context(), false)
	succeed(t, err)
	r := &studyRig{
		t: t, base: base, now: now, cluster: hex.EncodeToString(status.GetClusterId()),
		ends: now().Add(time.Hour).UTC().Truncate(time.Second), policy: credentialtest.Policy(),
	}
	r.owner = r.party(admin)
	for range 3 {
		r.aggregators = append(r.aggregators, r.party(hosttest.Key(t)))
	}
	return r
}

func (r *studyRig) party(key *identity.Key) studyParty {
	r.t.Helper()
	c, err := r.base.WithIdentity(key)
	succeed(r.t, err)
	r.t.Cleanup(c.Close)
	return studyParty{c, key, protocol.NewKey(), protocol.NewKey()}
}

// open opens a study with one question and further keys. list is the key of its aggregators.
func (r *studyRig) open(list string, keys map[string]any, maxCost string) error {
	r.t.Helper()
	var addresses []string
	for _, a := range r.aggregators {
		addresses = append(addresses, a.Address().String())
	}
	keys["study"], keys["purpose"], keys[list], keys["ends"] = 1, "A test", addresses, r.ends
	keys["columns"] = json.RawMessage(`[{"name": "ill", "values": ["no", "yes"]}]`)
	keys["analyses"] = json.RawMessage(`[{"count": ["ill"]}]`)
	file, err := json.Marshal(keys)
	succeed(r.t, err)
	r.study, err = protocol.Open(r.owner.signer, r.cluster, file, r.owner.reader)
	succeed(r.t, err)
	o := &r.study.Opening
	terms := &cerberusv1.StudyTerms{Name: o.Name, EndsMs: o.EndsMS, Minimum: o.Minimum, Most: o.Most}
	for _, a := range o.Aggregators {
		terms.Aggregators = append(terms.Aggregators, a[:])
	}
	terms.Pay, _ = keys["pay"].(string)
	if o.People() {
		terms.Issuer = o.Issuer[:]
	}
	r.opening = &cerberusv1.OpenStudyRequest{
		File: file, Nonce: o.Nonce, ReaderKey: o.ReaderKey, Terms: terms, Signature: o.Signature[:],
		MaxCost: maxCost,
	}
	return r.owner.OpenStudy(r.t.Context(), r.opening)
}

// openForSites opens a study of the aggregators' own data, and has them accept it.
func (r *studyRig) openForSites() {
	r.t.Helper()
	succeed(r.t, r.open("sites", map[string]any{"name": "heart"}, ""))
	r.accept()
}

// openForPeople opens a study whose issuer is its owner, and has it endorsed and accepted.
func (r *studyRig) openForPeople(most int, pay, maxCost string) {
	r.t.Helper()
	members, err := r.owner.UploadMembers(r.t.Context(), []byte("a list, which no node parses"))
	succeed(r.t, err)
	succeed(r.t, r.open("aggregators", map[string]any{
		"name": "poll", "issuer": r.owner.Address().String(), "members": members.String(),
		"minimum": signed.PeopleMin, "most": most, "pay": pay,
	}, maxCost))
	succeed(r.t, r.endorse(r.policy.Bytes()))
	r.accept()
}

func (r *studyRig) endorse(policy []byte) error {
	e := signed.Endorsement{
		Study: r.study.Digest, Issuer: r.owner.Address(), Members: r.study.File.Members, Policy: policy,
	}
	signature := attest.Signature(r.owner.Sign(e.Digest()))
	r.log.Endorsement = &protocol.Endorsement{Endorsement: e, Signature: signature}
	return r.owner.EndorseStudy(r.t.Context(), &cerberusv1.EndorseStudyRequest{
		Study: e.Study[:], MembersDigest: e.Members[:], Policy: policy, Signature: signature[:],
	})
}

func (r *studyRig) accept() {
	r.t.Helper()
	for _, a := range r.aggregators {
		m, err := r.study.Accept(a.signer, a.key, a.reader)
		succeed(r.t, err)
		succeed(r.t, a.AcceptStudy(r.t.Context(), &cerberusv1.AcceptStudyRequest{
			Study: m.Study[:], Key: m.Key, ReaderKey: m.ReaderKey, Signature: m.Signature[:],
		}))
		r.log.Acceptances = append(r.log.Acceptances, m)
	}
}

func contributeRequest(m *protocol.Contribution, data []byte) *cerberusv1.ContributeRequest {
	req := &cerberusv1.ContributeRequest{
		Study: m.Study[:], Data: data, Commitments: m.Commitments, Signature: m.Signature[:],
	}
	if m.Nullifier != [32]byte{} {
		req.Nullifier = m.Nullifier[:]
	}
	return req
}

// withData replaces the blob of a contribution, and signs it again.
func withData(
	req *cerberusv1.ContributeRequest, key *identity.Key, data []byte,
) *cerberusv1.ContributeRequest {
	m := protocol.Contribution{Contribution: signed.Contribution{
		Study: abi.Digest(req.GetStudy()), Contributor: key.Address(), Blob: abi.SumDigest(data),
		Commitments: req.GetCommitments(),
	}}
	copy(m.Nullifier[:], req.GetNullifier())
	m.Signature = attest.Signature(key.Sign(m.Digest()))
	return contributeRequest(&m, data)
}

// memberSecret returns the secret of the member with a number.
func memberSecret(member int) credential.Secret {
	return credential.Secret(abi.SumDigest(fmt.Append(nil, member)))
}

// address returns the key of a member's address for the study.
func (r *studyRig) address(member int) *identity.Key {
	return memberSecret(member).Account(r.study.Digest)
}

func (r *studyRig) credential(member int) credential.Credential {
	return credentialtest.Simulate(r.policy, memberSecret(member), r.study.Digest)
}

// ballot returns a new contribution, signed by key, that answers "yes".
func (r *studyRig) ballot(
	key *identity.Key, c credential.Credential,
) *cerberusv1.ContributeRequest {
	r.t.Helper()
	m, data, err := r.study.Ballot(key, &r.log, []int{1},
		protocol.Credential{Nullifier: c.Nullifier, Proof: c.Proof})
	succeed(r.t, err)
	return contributeRequest(&m, data)
}

// vote has a member contribute, and returns the member's party.
func (r *studyRig) vote(member int) studyParty {
	r.t.Helper()
	p := r.party(r.address(member))
	succeed(r.t, p.Contribute(r.t.Context(), r.ballot(p.signer, r.credential(member))))
	return p
}

func (r *studyRig) withdraw(p studyParty) error {
	m := r.study.Withdraw(p.signer)
	return p.Withdraw(r.t.Context(),
		&cerberusv1.WithdrawRequest{Study: m.Study[:], Signature: m.Signature[:]})
}

// fetch reads the contributions as an aggregator, and returns their blobs.
func (r *studyRig) fetch() protocol.Blobs {
	r.t.Helper()
	list, err := r.aggregators[0].Contributions(r.t.Context(), r.study.Digest, true)
	succeed(r.t, err)
	blobs := make(map[abi.Digest][]byte)
	r.log.Contributions = nil
	for _, x := range list {
		if len(x.GetWithdrawalSignature()) > 0 {
			continue
		}
		m := protocol.Contribution{Signature: attest.Signature(x.GetSignature())}
		m.Study, m.Contributor = r.study.Digest, abi.Address(x.GetContributor())
		m.Blob, m.Commitments = abi.Digest(x.GetBlobDigest()), x.GetCommitments()
		copy(m.Nullifier[:], x.GetNullifier())
		r.log.Contributions, blobs[m.Blob] = append(r.log.Contributions, m), x.GetData()
	}
	return func(d abi.Digest) ([]byte, error) { return blobs[d], nil }
}

// check has each aggregator check the people. It relies on the node for their credentials.
func (r *studyRig) check() {
	r.t.Helper()
	blobs := r.fetch()
	for _, a := range r.aggregators {
		m, err := r.study.Check(a.signer, a.key, &r.log, blobs,
			func(abi.Address, [32]byte, []byte) error { return nil }, r.now())
		succeed(r.t, err)
		succeed(r.t, a.CheckStudy(r.t.Context(), &cerberusv1.CheckStudyRequest{
			Study: m.Study[:], ListDigest: m.List[:], Refused: m.Refused, Signature: m.Signature[:],
		}))
		r.log.Checks = append(r.log.Checks, m)
	}
}

// finish has each aggregator give its share twice, and returns the owner's result.
func (r *studyRig) finish() *protocol.Result {
	r.t.Helper()
	blobs := r.fetch()
	for _, a := range r.aggregators {
		m, data, err := r.study.Share(a.signer, a.key, &r.log, blobs)
		succeed(r.t, err)
		req := &cerberusv1.GiveShareRequest{Study: m.Study[:], Data: data, Signature: m.Signature[:]}
		succeed(r.t, a.GiveShare(r.t.Context(), req))
		succeed(r.t, a.GiveShare(r.t.Context(), req))
		r.log.Shares = append(r.log.Shares, m)
	}
	result, err := r.study.Result(r.owner.reader, &r.log, func(d abi.Digest) ([]byte, error) {
		return r.owner.StudyBlob(r.t.Context(), r.study.Digest, d)
	})
	succeed(r.t, err)
	return result
}
