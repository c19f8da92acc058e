package party

import (
	"context"
	"errors"
	"net/http"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestSites runs studies of sites against one node.
func TestSites(t *testing.T) {
	r := startRig(t, 1)
	t.Run("complete", r.testComplete)
	t.Run("names", r.testNames)
	t.Run("owner's two sites", r.testUnknownSites)
	t.Run("small groups", r.testSmallGroups)
	t.Run("again", r.testAgain)
	t.Run("changed table", r.testChangedTable)
	t.Run("silent site", r.testSilentSite)
	t.Run("leave", r.testLeave)
	t.Run("unfit contribution", r.testUnfit)
	t.Run("lying node", r.testLies)
	t.Run("two processes", r.testTwoProcesses)
	t.Run("restored home", r.testRestoredHome)
	t.Run("killed site", r.testKilledSite)
	t.Run("killed owner", r.testKilledOwner)
	t.Run("killed private site", r.testKilledPrivateSite)
	t.Run("grown private table", r.testGrownPrivateTable)
	t.Run("privacy budget", r.testPrivacyBudget)
	t.Run("private and exact studies", r.testMixedStudies)
}

// joinTogether runs the sessions' joins at once, each until its share is given.
func (x *trial) joinTogether(sessions ...*Session) {
	x.t.Helper()
	var wg sync.WaitGroup
	errs := make([]error, len(sessions))
	for i, s := range sessions {
		wg.Go(func() { errs[i] = x.joinWith(s, patients(siteRows), JoinOptions{Names: x.names}, true) })
	}
	wg.Wait()
	must(x.t, errors.Join(errs...))
}

func (r *rig) testComplete(t *testing.T) {
	x := r.openTrial(t)
	if held := x.find(r.admin).Node.GetStudy().GetHeld(); held != "29.7" {
		t.Errorf("%s units are set aside, want three times 9 and a tenth", held)
	}
	c, err := x.prepare(x.sites[0], patients(siteRows)+"late,,no\n", JoinOptions{Names: x.names})
	must(t, err)
	want := "Sites: you, Hospital 1, Hospital 2. Readers: these and the owner, " +
		r.admin.Client.Address().String() + " (unknown).\n" +
		"20 rows; 1 left out for missing values. Read: age, ill. Not read: name.\n"
	if !strings.Contains(c.Text(), want) || !strings.HasSuffix(c.Text(), "You get 9 units.\n") {
		t.Errorf("the consent is\n%s", c.Text())
	}
	x.joinTogether(x.sites...)
	x.expectResult(r.admin)
	x.expectResult(x.sites[2])
	for s, want := range map[*Session]int{x.sites[2]: 1, r.user(): 0} {
		list, err := s.ListOfSites(t.Context(), 1)
		if err != nil || len(list) != want || want > 0 && list[0].State(r.now()) != "complete" {
			t.Errorf("got %v, %v, want %d complete studies", list, err, want)
		}
	}
	purse, err := x.sites[0].Client.Account(t.Context(), abi.Address{})
	if err != nil || purse.GetHeld() != "9" {
		t.Errorf("a site earned %s: %v", purse.GetHeld(), err)
	}
	must(t, x.visit(x.sites[0]))
	_, err = r.user().Result(t.Context(), x.ref)
	expectError(t, err, ErrUnknown)

	// Thirty days after the end the keys are gone, and so is the cluster's record.
	later := r.session(homeOf(x.sites[2]), lie("ListStudies",
		func(m *cerberusv1.ListStudiesResponse) { m.Studies = nil }))
	for _, at := range []struct{ days, keys int }{{29, 2}, {31, 0}} {
		later.Now = func() time.Time { return r.now().AddDate(0, 0, at.days) }
		x.expectResult(later)
		keys, err := filepath.Glob(filepath.Join(later.Store.root, "*", "*.key"))
		if err != nil || len(keys) != at.keys {
			t.Errorf("after %d days the store has the keys %v: %v", at.days, keys, err)
		}
	}
}

func (r *rig) testNames(t *testing.T) {
	first := r.openTrial(t)
	ref, site := first.ref, first.sites[0]
	if first.reopen(); first.ref != ref {
		t.Errorf("the running study %s was opened again as %s", ref, first.ref)
	}
	second := r.openTrial(t, site)
	_, err := site.Find(t.Context(), "heart")
	expectError(t, err, client.ErrUsage, first.ref, second.ref)
	for _, ref := range []string{"heart@12", "heart@", "@12345678", "heart@1234567g"} {
		_, err = site.Find(t.Context(), ref)
		expectError(t, err, client.ErrUsage, "NAME@DIGEST")
	}
	_, err = site.Find(t.Context(), strings.Replace(ref, "heart", "liver", 1))
	expectError(t, err, ErrUnknown)

	must(t, r.admin.Leave(t.Context(), first.find(r.admin)))
	if st, err := site.Find(t.Context(), "heart"); err != nil || st.Ref() != second.ref {
		t.Errorf("the name does not lead to the running study: %v", err)
	}
	expectError(t, first.visit(site), ErrOver, "the owner cancelled it")
	if first.reopen(); first.ref == ref {
		t.Errorf("the same file was opened under its earlier digest, %s", ref)
	}
}

func (r *rig) testUnknownSites(t *testing.T) {
	x := r.openTrial(t)
	me, a, b := x.sites[0].Client.Address(), x.sites[1].Client.Address(), x.sites[2].Client.Address()
	for _, names := range []Names{
		nil,
		{me: "North", a: "South", r.admin.Client.Address(): "Owner"},
		{a: "South", b: "south"},
		{a: "South", b: ""},
		{me: "North", a: "North", b: "South"},
	} {
		err := x.joinWith(x.sites[0], patients(siteRows), JoinOptions{Names: names}, false)
		expectError(t, err, ErrUnknownSites, "--names")
	}
	x.expectNothingSent()
	expectError(t, x.visit(r.admin), protocol.ErrRole, "not among the sites")
}

func (x *trial) expectNothingSent() {
	x.t.Helper()
	if log := x.find(x.admin).Log; len(log.Acceptances)+len(log.Contributions) > 0 {
		x.t.Error("a site that refused has sent something")
	}
}

func (r *rig) testSmallGroups(t *testing.T) {
	x := r.openTrial(t)
	rare := strings.ReplaceAll(patients(siteRows), "yes", "no") + "her,81,yes\n"
	err := x.joinWith(x.sites[0], rare, JoinOptions{Names: x.names}, false)
	expectError(t, err, ErrSmallGroups, "ill", "--allow-small-groups")
	x.expectNothingSent()

	// Consent to one table does not cover another.
	x.visits(0)
	expectError(t, x.joinWith(x.sites[0], rare, JoinOptions{Names: x.names}, false), ErrSmallGroups)
	must(t, x.joinWith(x.sites[0], rare, JoinOptions{Names: x.names, AllowSmallGroups: true}, false))
}

func (r *rig) testAgain(t *testing.T) {
	first := r.openTrial(t)
	second := r.openTrial(t, first.sites[0], first.sites[1])
	// Both consents are prepared before either is recorded.
	early, err := second.prepare(first.sites[0], patients(siteRows), JoinOptions{Names: second.names})
	must(t, err)
	first.visits(0)
	expectError(t, first.sites[0].Join(t.Context(), early, false), ErrOverlap, first.ref, "--again")

	// The first study fails after one share. It counts for that site, even once its keys are erased.
	first.visits(1, 2, 0, 1)
	must(t, first.sites[2].Leave(t.Context(), first.find(first.sites[2])))
	second.expectNothingSent()
	second.visits(0)
	expectError(t, second.visit(first.sites[1]), ErrOverlap, first.ref)
	must(t, first.sites[1].Store.eraseExpired(t.Context(), r.now().AddDate(1, 0, 0)))
	later := r.session(homeOf(first.sites[1]), nil)
	later.Now = func() time.Time { return r.now().AddDate(1, 0, 0) }
	must(t, later.compareWithEarlier(t.Context(), early))
	if early.Overlaps == nil {
		t.Error("a year later the study is forgotten")
	}
	o := JoinOptions{Names: second.names, Again: true}
	must(t, second.joinWith(first.sites[1], patients(siteRows), o, false))
}

func (r *rig) testChangedTable(t *testing.T) {
	x := r.openTrial(t)
	site, o := x.sites[0], JoinOptions{Names: x.names}
	expectError(t, x.joinWith(site, "", o, false), client.ErrUsage, "name your table")

	// Until it has contributed, a site may change its table.
	stale, err := x.prepare(site, patients(siteRows+2), o)
	must(t, err)
	must(t, site.Join(t.Context(), stale, false))
	x.visits(0, 1, 2)
	must(t, site.Refresh(t.Context(), stale.Study))
	expectError(t, site.contribute(t.Context(), stale), ErrTableChanged, "another process")
	x.visits(0)

	expectError(t, site.Join(t.Context(), stale, false), ErrTableChanged)
	_, err = x.prepare(site, patients(siteRows-1), o)
	expectError(t, err, ErrTableChanged, "20 rows", "without a table")
	x.visits(1, 2)
	must(t, x.joinWith(site, "", JoinOptions{}, false))
	x.expectResult(r.admin)
}

func (r *rig) testSilentSite(t *testing.T) {
	x := r.openTrial(t)
	x.visits(2, 1, 0, 1) // site 2 accepts, and is not seen again
	_, err := r.admin.Result(t.Context(), x.ref)
	expectError(t, err, ErrUnfinished, x.sites[2].Client.Address().String(), "contribute")

	site := x.sites[0]
	var shown []string
	site.Progress = func(text string) {
		shown = append(shown, text)
		site.Now = func() time.Time { return r.now().Add(2 * time.Hour) }
	}
	err = x.joinWith(site, patients(siteRows), JoinOptions{Names: x.names}, true)
	expectError(t, err, ErrOver, "Hospital 2 did not contribute")
	if len(shown) != 1 || shown[0] != "waiting for Hospital 2 to contribute" {
		t.Errorf("the progress was %q", shown)
	}
	if shares := x.find(r.admin).Log.Shares; len(shares) > 0 {
		t.Errorf("%d shares were given", len(shares))
	}
}

func (r *rig) free(t *testing.T) typed.Amount {
	t.Helper()
	purse, err := r.admin.Client.Account(t.Context(), abi.Address{})
	must(t, err)
	free, err := typed.ParseAmount(purse.GetFree())
	must(t, err)
	return free
}

func (r *rig) testLeave(t *testing.T) {
	before := r.free(t)
	x := r.openTrial(t)
	x.visits(0, 1, 2, 0, 1) // all have contributed, and site 1 has given its share
	expectError(t, x.sites[1].Leave(t.Context(), x.find(x.sites[1])), ErrShareGiven)
	expectError(t, r.admin.Leave(t.Context(), x.find(r.admin)), ErrShareGiven)

	// A site that has left gives no share, even if its message never arrives.
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	unheard := r.session(homeOf(x.sites[0]),
		func(req *http.Request, next http.RoundTripper) (*http.Response, error) {
			if path.Base(req.URL.Path) == "EndStudy" {
				kill()
				return nil, ctx.Err()
			}
			return next.RoundTrip(req)
		})
	expectError(t, unheard.Leave(ctx, x.find(unheard)), context.Canceled)
	expectError(t, x.visit(x.sites[0]), ErrOver, "you have left")

	must(t, x.sites[0].Leave(t.Context(), x.find(x.sites[0])))
	expectError(t, x.visit(x.sites[2]), ErrOver, "Hospital 0 left")
	_, err := r.admin.Result(t.Context(), x.ref)
	expectError(t, err, ErrOver)
	if spent := before - r.free(t); spent.String() != "9.9" {
		t.Errorf("the owner spent %s units on one share", spent)
	}
}

func (r *rig) testUnfit(t *testing.T) {
	x := r.openTrial(t)
	cheat := x.sites[2]
	x.visits(2, 1, 0, 1)
	c, err := x.prepare(cheat, patients(siteRows), JoinOptions{Names: x.names})
	must(t, err)
	m, blob, err := c.Study.Contribute(cheat.Signer(), &c.Study.Log, c.Sums)
	must(t, err)
	other, _, err := c.Study.Contribute(cheat.Signer(), &c.Study.Log, c.Sums)
	must(t, err)
	m.Commitments = other.Commitments
	m.Signature = cheat.Client.Sign(m.Digest())
	must(t, cheat.sendContribution(t.Context(), &m, blob))

	expectError(t, x.visit(x.sites[0]), ErrOver, "released nothing", "Hospital 2 does not fit")
	expectError(t, x.visit(x.sites[1]), ErrOver, "Hospital 0 reports", "Hospital 2 does not fit")
	if shares := x.find(r.admin).Log.Shares; len(shares) > 0 {
		t.Errorf("%d shares were given", len(shares))
	}
}

func (r *rig) testLies(t *testing.T) {
	x := r.openTrial(t)
	other := r.openTrial(t, x.sites...)
	must(t, x.sites[1].Accept(t.Context(), other.find(x.sites[1])))
	elsewhere := other.find(r.admin).Node
	x.visits(1, 2)
	st := x.find(r.admin)
	// The owner's own signature does not help terms that differ from the file.
	signAs := func(change func(*signed.Opening)) []byte {
		o := st.Opening.Opening
		change(&o)
		signature := r.admin.Client.Sign(o.Digest())
		return signature[:]
	}
	type answer = cerberusv1.GetStudyResponse
	for text, change := range map[string]func(*answer){
		"differ in the pay": func(m *answer) {
			m.Opening.Terms.Pay = "1"
			m.Opening.Signature = signAs(func(o *signed.Opening) { o.Pay = 1e6 })
		},
		"the key in the log": func(m *answer) {
			m.Aggregators[1].Acceptance.Key = protocol.NewKey().Public()
		},
		"has not signed": func(m *answer) { m.Aggregators[1] = elsewhere.GetAggregators()[1] },
		"the share in the log": func(m *answer) {
			m.Aggregators[0].Share = &cerberusv1.StudyShare{Signature: m.GetOpening().GetSignature()}
		},
		"aggregators of the file": func(m *answer) { m.Aggregators = m.GetAggregators()[:2] },
		"its digest is not":       func(m *answer) { m.Opening = elsewhere.GetOpening() },
		"did not sign its ending": func(m *answer) {
			m.Study.End = &cerberusv1.StudyEnd{
				Party: m.GetStudy().GetOwner(), Signature: m.GetOpening().GetSignature(),
			}
		},
	} {
		site := r.session(homeOf(x.sites[0]), lie("GetStudy", change))
		expectError(t, x.visit(site), client.ErrVerification, text)
	}
	if x.find(r.admin).Accepted(x.sites[0].Client.Address()) {
		t.Error("a site accepted a study that failed verification")
	}

	// A list without one site gets no share.
	x.visits(0, 1)
	must(t, x.visit(r.session(homeOf(x.sites[2]), lie("ListContributions",
		func(m *cerberusv1.ListContributionsResponse) { m.Contributions = m.GetContributions()[1:] }))))
	if st := x.find(r.admin); len(st.Log.Contributions) != 3 || len(st.Log.Shares) > 0 {
		t.Errorf("%d contributions and %d shares", len(st.Log.Contributions), len(st.Log.Shares))
	}
	err := x.visit(r.session(homeOf(x.sites[2]), lie("ListContributions",
		func(m *cerberusv1.ListContributionsResponse) { m.Contributions[0].Commitments[0] ^= 1 })))
	expectError(t, err, client.ErrVerification, "a contribution in the log")
}

// TestSitesOutliveTheLeader kills the leader while two sites wait for the third.
func TestSitesOutliveTheLeader(t *testing.T) {
	slowtest.Only(t)
	r := startRig(t, 3)
	x := r.openTrial(t)
	x.visits(2)
	waiting, done := make(chan struct{}, 2), make(chan error, 2)
	for _, site := range x.sites[:2] {
		var once sync.Once
		site.Progress = func(text string) {
			if text == "waiting for Hospital 2 to contribute" {
				once.Do(func() { waiting <- struct{}{} })
			}
		}
		go func() { done <- x.joinWith(site, patients(siteRows), JoinOptions{Names: x.names}, true) }()
	}
	for range 2 {
		select {
		case <-waiting:
		case err := <-done:
			t.Fatalf("a site did not wait: %v", err)
		}
	}
	r.cluster.Kill(r.cluster.Leader(0))
	x.joinTogether(x.sites[2])
	must(t, errors.Join(<-done, <-done))
	x.expectResult(r.admin)
}
