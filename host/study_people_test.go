package host_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/credential/credentialtest"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// receivedBytes returns the bytes of blobs that a node has accepted from clients.
func receivedBytes(t *testing.T, n *hosttest.Node) string {
	t.Helper()
	return metric(t, n, `cerberus_blob_bytes_total{direction="in"}`)
}

// TestCredentialComesBeforeTheDisk sends contributions that their signers have signed correctly, so
// that only the credential, the nullifier or the size is wrong.
//
//nolint:tparallel // the cases count the blobs of one node
func TestCredentialComesBeforeTheDisk(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), hosttest.Start(t, time.Now, closedToClients)
	r := newStudyRig(t, n.URL, n.Admin.Key, time.Now)
	r.openForPeople(signed.PeopleMin, "0", "")
	voter := r.vote(0).signer
	own, good, other := r.address(1), r.credential(1), r.credential(2)
	valid := r.ballot(own, good)
	padded := slices.Concat(valid.GetData(), make([]byte, 4096))
	elsewhere := credentialtest.Simulate(r.policy, memberSecret(1), abi.Digest{1})
	renamed := credential.Credential{Nullifier: other.Nullifier, Proof: good.Proof}
	const conflict = "study_conflict"
	received, entries := receivedBytes(t, n), n.LogEntries()
	for name, bad := range map[string]struct {
		signer *identity.Key
		req    *cerberusv1.ContributeRequest
		reason api.Reason
	}{
		"another member's credential": {own, r.ballot(own, other), api.CredentialInvalid},
		"another study's credential":  {own, r.ballot(own, elsewhere), api.CredentialInvalid},
		"another nullifier":           {own, r.ballot(own, renamed), api.CredentialInvalid},
		"no credential":               {own, withData(valid, own, []byte{1}), api.CredentialInvalid},
		"a used nullifier":            {own, r.ballot(own, r.credential(0)), conflict},
		"a second ballot":             {voter, r.ballot(voter, r.credential(0)), conflict},
		"padding":                     {own, withData(valid, own, padded), api.BlobSize},
	} {
		t.Run(name, func(t *testing.T) {
			refusedAs(t, r.party(bad.signer).Contribute(ctx, bad.req), bad.reason, "")
		})
	}
	if now := receivedBytes(t, n); now != received || n.LogEntries() != entries {
		t.Errorf("refused contributions: %s bytes and %d entries became %s and %d", received, entries,
			now, n.LogEntries())
	}
	r.vote(1)
}

func TestInvalidPolicyIsNotEndorsed(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, nil)
	r := newStudyRig(t, n.URL, n.Admin.Key, time.Now)
	members, err := r.owner.UploadMembers(t.Context(), []byte("a list"))
	succeed(t, err)
	succeed(t, r.open("aggregators", map[string]any{
		"name": "poll", "issuer": r.owner.Address().String(), "members": members.String(),
	}, ""))
	refusedAs(t, r.endorse([]byte("no policy")), api.InvalidArgument, "policy")
}

// TestConcurrentUploadsStoreOneBlob sends different ballots with one credential at the same time.
func TestConcurrentUploadsStoreOneBlob(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, nil)
	r := newStudyRig(t, n.URL, n.Admin.Key, time.Now)
	r.openForPeople(signed.PeopleMin, "0", "")
	p, c := r.party(r.address(0)), r.credential(0)
	ballots := make([]*cerberusv1.ContributeRequest, 8)
	for i := range ballots {
		ballots[i] = r.ballot(p.signer, c)
	}
	entries := n.LogEntries()
	var accepted atomic.Int32
	var work sync.WaitGroup
	for _, req := range ballots {
		work.Go(func() {
			if p.Contribute(t.Context(), req) == nil {
				accepted.Add(1)
			}
		})
	}
	work.Wait()
	if grown := n.LogEntries() - entries; accepted.Load() != 1 || grown != 1 {
		t.Errorf("%d ballots are accepted, and %d reached the log", accepted.Load(), grown)
	}
}

// TestWithdrawalAgainstTheClose lets people withdraw while the study closes. Each one is either
// told that it is too late, counted and paid, or none of these. No person has a role.
func TestWithdrawalAgainstTheClose(t *testing.T) {
	t.Parallel()
	var clock skippingClock
	ctx, n := t.Context(), hosttest.Start(t, clock.now, closedToClients)
	r := newStudyRig(t, n.URL, n.Admin.Key, clock.now)
	owner, market := r.owner.Address(), host.PaidOnResult()
	market.Terms.Transfers = true
	succeed(t, host.Signed(ctx, n.Node, n.Admin.Key, market))
	succeed(t, host.Signed(ctx, n.Node, n.Admin.Key, &raftlogv1.IssueUnits{To: owner[:], Amount: 1e8}))
	people := make([]studyParty, signed.PeopleMin+8)
	r.openForPeople(len(people), "2", "100")
	for i := range people {
		people[i] = r.vote(i)
	}
	leaving := people[signed.PeopleMin:]
	outcomes, last := make([]error, len(leaving)), len(leaving)-1
	outcomes[0] = r.withdraw(leaving[0])
	clock.skipTo(r.ends.Add(-time.Minute))
	var work sync.WaitGroup
	for i := 2; i < last; i++ {
		work.Go(func() { outcomes[i] = r.withdraw(leaving[i]) })
	}
	outcomes[1] = r.withdraw(leaving[1])
	clock.skipTo(r.ends.Add(time.Second))
	work.Wait()
	outcomes[last] = r.withdraw(leaving[last])
	succeed(t, outcomes[0])
	refusedAs(t, outcomes[last], "study_closed", "")

	r.check()
	counted := r.finish().Contributors
	hosttest.Await(t, "the pay", func() bool {
		s, err := r.owner.Study(ctx, r.study.Digest)
		return err == nil && int(s.GetStudy().GetPaid()) == len(counted)
	})
	for i, p := range leaving {
		s, err := p.Study(ctx, r.study.Digest)
		succeed(t, err)
		late, own := outcomes[i] != nil, s.GetOwn()
		if slices.Contains(counted, p.Address()) != late || own.GetPaid() != late ||
			(len(own.GetWithdrawalSignature()) == 0) != late {
			t.Errorf("the withdrawal gave %v, but the contribution is %v", outcomes[i], own)
		}
	}

	clock.skipTo(r.ends.Add(49 * time.Hour))
	_, err := admin.New(people[0].Client).Act(ctx, &typed.Send{To: r.base.Address(), Amount: 2e6})
	succeed(t, err)
	if purse, err := r.base.Account(ctx, abi.Address{}); err != nil || purse.GetFree() != "2" {
		t.Errorf("the person has collected %v, %v", purse, err)
	}
}

// signerSpy records who has signed the requests that pass through it.
type signerSpy struct {
	t       *testing.T
	cluster []byte
	mu      sync.Mutex
	signers []abi.Address
}

func (s *signerSpy) RoundTrip(r *http.Request) (*http.Response, error) {
	if header := r.Header.Get(identity.Header); header != "" {
		body, err := r.GetBody()
		succeed(s.t, err)
		data, err := io.ReadAll(body)
		succeed(s.t, err)
		caller, err := identity.Call{
			Procedure: r.URL.Path, ContentType: r.Header.Get("Content-Type"), Body: data,
			Signature: header,
		}.Verify(s.cluster)
		succeed(s.t, err)
		s.mu.Lock()
		s.signers = append(s.signers, caller.Address)
		s.mu.Unlock()
	}
	return http.DefaultTransport.RoundTrip(r)
}

// TestPersonNeverSignsWithTheStoresKey follows a person through every call, on a closed cluster.
func TestPersonNeverSignsWithTheStoresKey(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), hosttest.Start(t, time.Now, closedToClients)
	r := newStudyRig(t, n.URL, n.Admin.Key, time.Now)
	r.openForPeople(signed.PeopleMin, "0", "")
	spy := &signerSpy{t: t, cluster: statusOf(t, n).GetClusterId()}
	home, err := client.New(client.Config{Node: n.URL, Transport: spy})
	succeed(t, err)
	defer home.Close()
	r.base = home
	reader := r.party(nil)
	if list, err := reader.Studies(ctx, "poll"); err != nil || len(list) != 1 {
		t.Fatalf("a person finds %v, %v", list, err)
	}
	succeed(t, onlyError(reader.Study(ctx, r.study.Digest)))
	succeed(t, onlyError(reader.Members(ctx, r.study.File.Members)))
	person := r.vote(0)
	succeed(t, onlyError(reader.Contributions(ctx, r.study.Digest, false)))
	refusedAs(t, onlyError(person.Contributions(ctx, r.study.Digest, true)), api.NotInStudy, "only")
	succeed(t, r.withdraw(person))
	if slices.Contains(spy.signers, home.Address()) ||
		!slices.Contains(spy.signers, person.Address()) {
		t.Errorf("%v have signed; the store's key is %s", spy.signers, home.Address())
	}
}

// TestManyPeople sends ballots through a follower, and reads them back in several pages.
func TestManyPeople(t *testing.T) {
	slowtest.Only(t)
	const people, atOnce = 10_000, 32
	c := hosttest.StartCluster(t, time.Now, 3, nil)
	r := newStudyRig(t, urlsFrom(c, c.Others(c.Leader(0))[0]), c.Node(0).Admin.Key, time.Now)
	r.openForPeople(people, "0", "")
	// A node verifies only the credential, so the rest of one ballot serves for all.
	first := r.credential(0)
	like, ballots := r.ballot(r.address(0), first), make([]*cerberusv1.ContributeRequest, people)
	for i := range ballots {
		own := r.credential(i)
		ballots[i] = withData(&cerberusv1.ContributeRequest{
			Study: like.GetStudy(), Commitments: like.GetCommitments(), Nullifier: own.Nullifier[:],
		}, r.address(i), bytes.Replace(like.GetData(), first.Proof, own.Proof, 1))
	}
	var work sync.WaitGroup
	began, failures := time.Now(), make([]error, atOnce)
	for worker := range atOnce {
		work.Go(func() {
			for i := worker; i < people && failures[worker] == nil; i += atOnce {
				var person *client.Client
				if person, failures[worker] = r.base.WithIdentity(r.address(i)); person != nil {
					failures[worker] = person.Contribute(t.Context(), ballots[i])
					person.Close()
				}
			}
		})
	}
	work.Wait()
	succeed(t, errors.Join(failures...))
	t.Logf("%d uploads of %d bytes took %s", people, len(ballots[0].GetData()), time.Since(began))
	for _, i := range []int{0, 1, 2} {
		aggregator := newStudyRig(t, c.Node(i).URL, r.aggregators[0].signer, time.Now).owner
		began = time.Now()
		list, err := aggregator.Contributions(t.Context(), r.study.Digest, true)
		if err != nil || len(list) != people {
			t.Fatalf("%d contributions, %v", len(list), err)
		}
		t.Logf("reading them from node %d took %s", i, time.Since(began))
	}
}
