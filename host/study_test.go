package host_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func closedToClients(o *host.Options) { o.Config.OpenToClients = false }

// contribute has a site contribute its number plus 1 in every sum.
func (r *studyRig) contribute(site int) *cerberusv1.ContributeRequest {
	r.t.Helper()
	sums := make(fr.Vector, r.study.File.Len())
	for i := range sums {
		sums[i].SetInt64(int64(site) + 1)
	}
	m, data, err := r.study.Contribute(r.aggregators[site].signer, &r.log, sums)
	succeed(r.t, err)
	req := contributeRequest(&m, data)
	succeed(r.t, r.aggregators[site].Contribute(r.t.Context(), req))
	return req
}

// urlsFrom lists the nodes of a cluster for a client, which begins with the given one.
func urlsFrom(c *hosttest.Cluster, first int) string {
	urls := []string{c.Node(first).URL}
	for _, i := range c.Others(first) {
		urls = append(urls, c.Node(i).URL)
	}
	return strings.Join(urls, ",")
}

// TestStudySurvivesItsLeader kills the leader, which has received the first contributions. The
// sites have no role.
func TestStudySurvivesItsLeader(t *testing.T) {
	t.Parallel()
	disks := make(directories, 3)
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		o.Heartbeat = 0 // the leader fails
		disks.remember(i, o)
		closedToClients(o)
	})
	leader := c.Leader(0)
	r := newStudyRig(t, urlsFrom(c, leader), c.Node(0).Admin.Key, time.Now)
	r.openForSites()
	first := r.contribute(0)
	if digest := abi.SumDigest(first.GetData()); len(disks.holders(digest[:])) < 2 {
		t.Errorf("a recorded contribution is on the nodes %v", disks.holders(digest[:]))
	}
	testLargestContributions(t, c.Node(c.Others(leader)[0]), first)
	c.Kill(leader)
	succeed(t, r.aggregators[0].Contribute(t.Context(), first))
	r.contribute(1)
	r.contribute(2)
	if sums := r.finish().Sums; sums[0].Uint64() != 1+2+3 {
		t.Errorf("the sums are %v", sums)
	}
}

// testLargestContributions sends contributions of the greatest size through a follower, and reads
// them back, which takes two pages. like supplies their commitments.
func testLargestContributions(t *testing.T, n *hosttest.Node, like *cerberusv1.ContributeRequest) {
	t.Helper()
	r := newStudyRig(t, n.URL, n.Admin.Key, time.Now)
	for len(r.aggregators) < 9 {
		r.aggregators = append(r.aggregators, r.party(hosttest.Key(t)))
	}
	r.openForSites()
	like = &cerberusv1.ContributeRequest{Study: r.study.Digest[:], Commitments: like.GetCommitments()}
	for i, site := range r.aggregators {
		data := bytes.Repeat([]byte{byte(i)}, api.StudyBlobBytesMax+1)
		refusedAs(t, site.Contribute(t.Context(), withData(like, site.signer, data)),
			api.InvalidArgument, "data")
		succeed(t, site.Contribute(t.Context(), withData(like, site.signer, data[1:])))
	}
	if r.fetch(); len(r.log.Contributions) != len(r.aggregators) {
		t.Errorf("%d contributions are listed", len(r.log.Contributions))
	}
}

// TestOnlyReadersReadAStudy asks as a client of an open cluster and as an admin, who both know the
// digests.
func TestOnlyReadersReadAStudy(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), hosttest.Start(t, time.Now, nil)
	r := newStudyRig(t, n.URL, hosttest.Key(t), time.Now)
	r.openForSites()
	contribution := abi.SumDigest(r.contribute(0).GetData())
	r.contribute(1)
	r.contribute(2)
	r.finish()
	study, stranger, admin := r.study.Digest, r.party(hosttest.Key(t)), r.party(n.Admin.Key)
	for _, p := range []studyParty{stranger, admin} {
		refusedAs(t, onlyError(p.Contributions(ctx, study, true)), api.NotInStudy, "only")
		for _, blob := range []abi.Digest{contribution, r.log.Shares[0].Blob} {
			refusedAs(t, onlyError(p.StudyBlob(ctx, study, blob)), api.NotInStudy, "only")
			refusedAs(t, onlyError(p.Members(ctx, blob)), api.PermissionDenied, "another account")
		}
	}
	refusedAs(t, onlyError(stranger.Study(ctx, study)), api.NotInStudy, "its owner and its sites")
	refusedAs(t, onlyError(stranger.Contributions(ctx, study, false)), api.NotInStudy, "its sites")
	for p, listed := range map[*studyParty]int{&stranger: 0, &admin: 1, &r.aggregators[2]: 1} {
		if list, err := p.Studies(ctx, "heart"); err != nil || len(list) != listed {
			t.Errorf("%d studies instead of %d: %v", len(list), listed, err)
		}
	}

	// A study of one's own does not open the blobs of another.
	own := newStudyRig(t, n.URL, stranger.signer, time.Now)
	own.openForSites()
	refusedAs(t, onlyError(stranger.StudyBlob(ctx, own.study.Digest, contribution)),
		api.UnknownBlob, "has no blob")
	want(t, "an upload beside the study",
		onlyError(n.Admin.TryUpload(ctx, cerberusv1.BlobKind_BLOB_KIND_STUDY, []byte{1})),
		api.InvalidArgument, "kind")
}

// TestRefusedStepsLeaveTheLogAlone checks that steps, which need no role, cannot fill the log:
// neither those of a stranger nor repeated ones.
func TestRefusedStepsLeaveTheLogAlone(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), hosttest.Start(t, time.Now, closedToClients)
	r := newStudyRig(t, n.URL, n.Admin.Key, time.Now)
	r.openForSites()
	first, p, entries := r.contribute(0), r.party(hosttest.Key(t)), n.LogEntries()
	study, signature := r.study.Digest[:], first.GetSignature()
	for name, err := range map[string]error{
		"OpenStudy":  p.OpenStudy(ctx, r.opening),
		"Contribute": p.Contribute(ctx, first),
		"Withdraw":   r.withdraw(p),
		"EndStudy":   p.EndStudy(ctx, &cerberusv1.EndStudyRequest{Study: study, Signature: signature}),
		"EndorseStudy": p.EndorseStudy(ctx, &cerberusv1.EndorseStudyRequest{
			Study: study, MembersDigest: study, Policy: r.policy.Bytes(), Signature: signature,
		}),
		"AcceptStudy": p.AcceptStudy(ctx, &cerberusv1.AcceptStudyRequest{
			Study: study, Key: study, ReaderKey: study, Signature: signature,
		}),
		"CheckStudy": p.CheckStudy(ctx, &cerberusv1.CheckStudyRequest{
			Study: study, ListDigest: study, Signature: signature,
		}),
		"GiveShare": p.GiveShare(ctx, &cerberusv1.GiveShareRequest{
			Study: study, Data: study, Signature: signature,
		}),
	} {
		if err == nil {
			t.Errorf("%s of a stranger is accepted", name)
		}
	}
	succeed(t, r.owner.OpenStudy(ctx, r.opening))
	succeed(t, r.aggregators[0].Contribute(ctx, first))
	r.accept()
	if grown := n.LogEntries() - entries; grown != 0 {
		t.Errorf("the log has %d entries more", grown)
	}
}

// TestStudiesAreListedInPages also reads back how a study has ended.
func TestStudiesAreListedInPages(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), hosttest.Start(t, time.Now, nil)
	r := newStudyRig(t, n.URL, n.Admin.Key, time.Now)
	const studies = 101
	var digests [][]byte
	for i := range studies {
		if i%state.StudiesPerOwnerMax == 0 {
			r.owner = r.party(hosttest.Key(t))
		}
		succeed(t, r.open("sites", map[string]any{"name": "heart"}, ""))
		digests = append(digests, r.study.Digest[:])
	}
	site := r.aggregators[0]
	ending := signed.Ending{Study: r.study.Digest, Party: site.Address(), Reason: "no time"}
	signature := site.Sign(ending.Digest())
	succeed(t, site.EndStudy(ctx, &cerberusv1.EndStudyRequest{
		Study: ending.Study[:], Reason: ending.Reason, Signature: signature[:],
	}))
	list, err := site.Studies(ctx, "")
	succeed(t, err)
	slices.SortFunc(digests, bytes.Compare)
	if !slices.EqualFunc(list, digests, func(s *cerberusv1.Study, digest []byte) bool {
		return bytes.Equal(s.GetDigest(), digest)
	}) {
		t.Errorf("%d studies are listed, not the %d that were opened", len(list), studies)
	}
	got, err := site.Study(ctx, ending.Study)
	succeed(t, err)
	if s := got.GetStudy(); s.GetPhase() != cerberusv1.StudyPhase_STUDY_PHASE_ENDED ||
		s.GetEnd().GetCause() != cerberusv1.StudyEndCause_STUDY_END_CAUSE_LEFT ||
		signed.Verify(&ending, s.GetEnd().GetSignature()) != nil {
		t.Errorf("the study is %v", s)
	}
}

func TestStudiesNeedTheirLevel(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.LevelsBehind = state.Level - level.Studies + 1
	})
	r := newStudyRig(t, n.URL, n.Admin.Key, time.Now)
	const fix = "cerberus cluster upgrade"
	refusedAs(t, r.open("sites", map[string]any{"name": "heart"}, ""), api.Unsupported, fix)
	refusedAs(t, onlyError(r.owner.UploadMembers(t.Context(), []byte{1})), api.Unsupported, fix)
}

// TestLeaderExpiresAStudy lets a study wait for a site that never answers.
func TestLeaderExpiresAStudy(t *testing.T) {
	t.Parallel()
	var clock skippingClock
	disk := make(directories, 1)
	n := hosttest.Start(t, clock.now, func(o *host.Options) { disk.remember(0, o) })
	r := newStudyRig(t, n.URL, n.Admin.Key, clock.now)
	r.openForSites()
	blob := abi.SumDigest(r.contribute(0).GetData())
	expiry := r.ends.Add(state.StudyGraceMS * time.Millisecond)
	clock.skipTo(expiry.Add(time.Minute))
	hosttest.Await(t, "the study to expire", func() bool {
		s, _ := r.owner.Study(t.Context(), r.study.Digest)
		return s.GetStudy().GetEnd().GetCause() == cerberusv1.StudyEndCause_STUDY_END_CAUSE_EXPIRED
	})
	clock.skipTo(expiry.Add(state.ContributionKeptMS*time.Millisecond + time.Hour))
	hosttest.Await(t, "the contribution to go", func() bool { return len(disk.holders(blob[:])) == 0 })
	refusedAs(t, onlyError(r.owner.Contributions(t.Context(), r.study.Digest, true)),
		api.UnknownBlob, "deleted a day after")
}
