package party

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/credential/credentialtest"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestPeople shares one cluster and one list among its parts, since a list takes seconds to make.
func TestPeople(t *testing.T) {
	u := startUnion(t, slowtest.Or(1, 3))
	for _, part := range []struct {
		name string
		test func(*testing.T, *union)
		slow bool
	}{
		{"Endorsement", testEndorsement, false},
		{"Overlaps", testOverlaps, false},
		{"Poll", testPoll, false},
		{"LyingNodes", testLyingNodes, true},
		{"TooFew", testTooFew, false},
		{"Repeats", testRepeats, false},
		{"Mistakes", testMistakes, false},
		{"ListOfSites", testListOfSites, false},
		{"FalseRefusals", testFalseRefusals, true},
		{"ForgedPolicy", testForgedPolicy, true},
		{"Wait", testAggregatorsWait, true},
	} {
		t.Run(part.name, func(t *testing.T) {
			if part.slow {
				slowtest.Only(t)
			}
			u.t = t
			part.test(t, u)
		})
	}
}

func TestMemberKeyPinsEachIssuerOnce(t *testing.T) {
	home, issuers := t.TempDir(), []abi.Address{{1}, {2}}
	var keys []credential.Key
	for i, issuer := range slices.Concat(issuers, issuers) {
		key, created, err := MemberKey(t.Context(), home, issuer)
		must(t, err)
		if created != (i < len(issuers)) {
			t.Errorf("call %d: created is %v", i, created)
		}
		keys = append(keys, key)
	}
	if keys[0] == keys[1] || keys[0] != keys[2] || keys[1] != keys[3] {
		t.Errorf("got the keys %v, want one for each issuer", keys)
	}
	if pinned, err := Issuers(t.Context(), home); err != nil || !slices.Equal(pinned, issuers) {
		t.Errorf("got the issuers %v, %v", pinned, err)
	}
}

func testEndorsement(t *testing.T, u *union) {
	ctx, p := t.Context(), u.person(0, nil)
	own := map[string]any{
		"columns":  []map[string]any{{"name": "strike", "values": []string{"no", "yes"}}},
		"analyses": []map[string]any{{"count": []string{"strike"}}},
		"where":    map[string][]int{"age": {21, 60}},
	}
	unendorsed := u.propose("strike", own)
	_, err := p.Join(ctx, "strike", nil)
	wantCause(t, err, ErrNotEndorsed)
	_, err = u.admin.Review(ctx, unendorsed, u.list)
	wantCause(t, err, protocol.ErrRole)

	// The owner copies the public leaves into a list in the issuer's name.
	members := make([]credential.Member, unionSize)
	for i := range members {
		members[i].Key = u.secrets[i].Key()
	}
	copied, err := credentialtest.NewIssuer(u.issuer.Client.Address(), nil, members)
	must(t, err)
	digest, err := u.admin.Client.UploadMembers(ctx, copied.List())
	must(t, err)
	forged := u.propose("forged", map[string]any{"members": digest})
	_, err = u.issuer.Review(ctx, forged, nil)
	wantCause(t, err, ErrNotEndorsed)
	_, err = u.issuer.Review(ctx, forged, u.list)
	wantCause(t, err, client.ErrVerification)

	// The owner endorses a study as its own issuer.
	foreign := u.propose("foreign", map[string]any{"issuer": u.admin.Client.Address()})
	u.endorseWith(u.admin, foreign, credentialtest.Policy())
	_, err = p.Offer(ctx, "foreign")
	wantCause(t, err, ErrNotEndorsed)

	own["purpose"] = "The endorsed one"
	endorsed := u.open("strike", own)
	_, err = p.Offer(ctx, "strike")
	wantCause(t, err, ErrNotEligible)
	offers, err := u.person(1, nil).Offers(ctx)
	if err != nil || len(offers) != 1 || offers[0].Ref != endorsed.Ref() ||
		!strings.Contains(offers[0].Consent, "30 members; 29 may join, with age 21 to 60") {
		t.Fatalf("got the offers %+v, %v; want only %s", offers, err, endorsed.Ref())
	}
	if o, err := u.person(1, nil).Offer(ctx, "strike"); err != nil || o.Ref != endorsed.Ref() {
		t.Fatalf("the name alone gives %+v, %v", o, err)
	}
	u.homes = append(u.homes, u.newHome())
	_, _, err = MemberKey(ctx, u.homes[unionHomes], u.issuer.Client.Address())
	must(t, err)
	_, err = u.person(unionHomes, nil).Offer(ctx, "strike")
	wantCause(t, err, ErrNotMember)
}

// endorseWith endorses a study with any policy, and without the checks of an honest issuer.
func (u *union) endorseWith(issuer *Session, st *Study, policy *credential.Policy) {
	ctx := u.t.Context()
	e, err := st.Endorse(issuer.Signer(), policy.Bytes())
	must(u.t, err)
	_, err = issuer.Client.UploadMembers(ctx, u.list)
	must(u.t, err)
	must(u.t, issuer.Client.EndorseStudy(ctx, &cerberusv1.EndorseStudyRequest{
		Study: st.Digest[:], MembersDigest: e.Members[:], Policy: e.Policy, Signature: e.Signature[:],
	}))
	must(u.t, issuer.Refresh(ctx, st))
}

func testOverlaps(t *testing.T, u *union) {
	review := func(name, column string, oldest int) (*Review, error) {
		return u.issuer.Review(t.Context(), u.propose(name, map[string]any{
			"columns":  []map[string]any{{"name": column, "question": column, "values": []string{"a", "b"}}},
			"analyses": []map[string]any{{"count": []string{column}}},
			"where":    map[string][]int{"age": {0, oldest}},
		}), nil)
	}
	all, err := review("all", "ill", 49)
	must(t, err)
	// This one is reviewed before the first is endorsed, and renames the question.
	younger, err := review("younger", "sick", 48)
	must(t, err)
	must(t, u.issuer.Endorse(t.Context(), all, true))
	must(t, u.issuer.Endorse(t.Context(), all, false))
	wantCause(t, u.issuer.Endorse(t.Context(), younger, false), ErrOverlap)
	want := all.Study.Ref() + " asks nearly the same members (counts of ill): 29 members may " +
		"join both, 1 only that study, and 0 only this one."
	if !slices.Contains(younger.Overlaps, want) {
		t.Errorf("got the overlaps %q, want %q", younger.Overlaps, want)
	}
	must(t, u.issuer.Endorse(t.Context(), younger, true))
	_, err = review("youngest", "ill", 38)
	wantCause(t, err, protocol.ErrTooFew)
}

// anonymous returns a proxy that fails the test if a call has the home's identity or member key.
func (u *union) anonymous(st *Study, member int, then proxy) proxy {
	key := u.secrets[member].Key()
	return u.unnamed(st, u.session(u.homes[member], nil).Client.Address(), key[:], then)
}

// unnamed returns a proxy that fails the test if a call is signed by an address, or contains it or
// a key.
func (u *union) unnamed(st *Study, named abi.Address, key []byte, then proxy) proxy {
	t := u.t
	cluster, err := hex.DecodeString(st.Cluster)
	must(t, err)
	return func(req *http.Request, next http.RoundTripper) (*http.Response, error) {
		body, err := io.ReadAll(req.Body)
		if err != nil {
			return nil, err
		}
		req.Body = io.NopCloser(bytes.NewReader(body))
		caller, err := identity.Call{
			Procedure: req.URL.Path, ContentType: req.Header.Get("Content-Type"), Body: body,
			Signature: req.Header.Get(identity.Header),
		}.Verify(cluster)
		if err == nil && caller.Address == named || bytes.Contains(body, named[:]) ||
			bytes.Contains(body, key) {
			t.Errorf("%s names the person", req.URL.Path)
		}
		if then == nil {
			return next.RoundTrip(req)
		}
		return then(req, next)
	}
}

// joinWithKill has the first member make a real ballot, be killed while sending it, and resume.
func joinWithKill(t *testing.T, u *union, st *Study) {
	answers := map[string]string{"shift": "night"} // The wage is skipped.
	var stored []*ballot
	store := u.person(0, nil).store
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	_, err := u.person(0, u.anonymous(st, 0,
		func(req *http.Request, next http.RoundTripper) (*http.Response, error) {
			if path.Base(req.URL.Path) != "Contribute" {
				return next.RoundTrip(req)
			}
			stored, _ = store.ballots(t.Context())
			kill()
			return nil, context.Canceled
		})).Join(ctx, fmt.Sprintf("wages@%x", st.Digest[:]), answers)
	if err == nil || len(stored) != 1 {
		t.Fatalf("got %v, and %d ballots were on disk while one was sent", err, len(stored))
	}
	u.wantGrant(st, 0, GrantUnsent)
	p := u.person(0, u.anonymous(st, 0, nil))
	_, err = p.Join(t.Context(), st.Ref(), map[string]string{"shift": "day"})
	wantCause(t, err, ErrAnswersDiffer)
	for range 2 {
		g, err := p.Join(t.Context(), st.Ref(), answers)
		if err != nil || g.State != GrantSent || !g.CanLeave || !maps.Equal(g.Answers, answers) {
			t.Fatalf("got %+v, %v", g, err)
		}
	}
	_, err = u.admin.Contributions(t.Context(), st, false)
	if err != nil || len(st.Log.Contributions) != 1 ||
		st.Log.Contributions[0].Blob != abi.SumDigest(stored[0].Blob) {
		t.Fatalf("the log does not have just the stored ballot: %v", err)
	}
	offers, err := p.Offers(t.Context())
	if err != nil || slices.ContainsFunc(offers, func(o *Offer) bool { return o.Ref == st.Ref() }) {
		t.Errorf("the study is still offered: %v", err)
	}
}

func testPoll(t *testing.T, u *union) {
	ctx, st := t.Context(), u.open("wages", nil)
	joinWithKill(t, u, st)
	u.crowd(st, 19)
	u.join(st, 2, nil)
	leaver := u.join(st, 1, u.anonymous(st, 1, nil))
	for range 2 {
		if g, err := leaver.Leave(ctx, "wages"); err != nil || g.State != GrantWithdrawn || g.CanLeave {
			t.Fatalf("got %+v, %v", g, err)
		}
	}
	_, err := leaver.Join(ctx, "wages", nil)
	wantCause(t, err, ErrWithdrawn)

	// A copy of the member key, without the ballot, cannot vote again.
	record := filepath.Join(u.homes[2], storeDir, hex.EncodeToString(st.Digest[:]), ballotFile)
	must(t, os.Remove(record))
	_, err = u.person(2, nil).Join(ctx, "wages", map[string]string{"shift": "night"})
	wantCause(t, err, ErrStoreDiffers)

	u.close(st)
	_, err = u.person(0, nil).Leave(ctx, "wages")
	wantCause(t, err, ErrEnded)
	_, err = u.person(3, nil).Join(ctx, "wages", nil)
	wantCause(t, err, ErrEnded)
	u.refuse(st, 20) // the ballot of member 2
	if v := u.visit(st, 0); *v != (Visit{Checked: true, Shared: true, Done: true, Ballots: 21}) {
		t.Fatalf("got %+v", v)
	}
	wantCause(t, u.aggregators[0].WithKey(ctx, st, nil), ErrShareGiven)
	u.wantGrant(st, 0, GrantSent)
	u.visit(st, 1, 0)

	file, err := u.admin.Result(ctx, st.Ref())
	must(t, err)
	result, err := protocol.VerifyResult(file)
	must(t, err)
	solved, err := st.File.Solve(result.Sums, len(result.Contributors))
	must(t, err)
	want := map[string]int64{"<15 day": 19, "no answer night": 1}
	for _, cell := range solved.Analyses[0].Cells {
		if name := strings.Join(cell.Values, " "); cell.Count != want[name] {
			t.Errorf("%s: got %d, want %d", name, cell.Count, want[name])
		}
	}
	collectPay(t, u, st)
}

func collectPay(t *testing.T, u *union, st *Study) {
	ctx, p, to := t.Context(), u.person(0, u.anonymous(st, 0, nil)), abi.Address{7}
	u.cluster.Await("the pay", func() bool { return u.wantGrant(st, 0, GrantCounted).Earned == "2" })
	if u.wantGrant(st, 1, GrantWithdrawn).Earned != "0" ||
		u.wantGrant(st, 2, GrantRefused).Earned != "0" {
		t.Error("a ballot that was not counted was paid")
	}
	if c, err := p.Collect(ctx, to); err != nil || c.Units != "0" || c.Held != "2" {
		t.Fatalf("on the same day: got %+v, %v", c, err)
	}
	u.advance(49 * time.Hour)
	u.cluster.Await("the end of the hold", func() bool {
		c, err := p.Collect(ctx, to, "wages")
		return err == nil && c.Units == "2" && slices.Equal(c.Studies, []string{st.Ref()})
	})
	purse, err := u.admin.Client.Account(ctx, to)
	if g := u.wantGrant(st, 0, GrantCounted); err != nil || purse.GetFree() != "2" ||
		g.Earned != "2" || g.Uncollected != "0" {
		t.Errorf("got %+v and the account %v, %v", g, purse, err)
	}
}

func testLyingNodes(t *testing.T, u *union) {
	ctx, st := t.Context(), u.open("lies", nil)
	u.crowd(st, 20)
	u.join(st, 0, swallow("Contribute"))
	_, err := u.join(st, 1, swallow("Withdraw")).Leave(ctx, "lies")
	must(t, err)
	u.wantGrant(st, 0, GrantDropped)
	u.wantGrant(st, 1, GrantIgnored)

	// The nodes' clocks reach the end before the aggregator's own.
	u.close(st)
	early := *u.aggregators[0]
	early.Now = func() time.Time { return st.File.Ends.Add(-time.Second) }
	if v, err := early.Aggregate(ctx, st, false); err != nil || v.Checked || len(st.Log.Checks) > 0 {
		t.Fatalf("before the end: got %+v, %v", v, err)
	}
	u.visit(st, 0, 1, 0)

	// The nodes have also obtained checks of the list without the withdrawn ballot, and show those.
	_, err = u.admin.Contributions(ctx, st, false)
	must(t, err)
	checks := lie("GetStudy", func(r *cerberusv1.GetStudyResponse) {
		for i, a := range r.GetAggregators() {
			if bytes.Equal(r.GetStudy().GetDigest(), st.Digest[:]) {
				a.Check = u.signCheck(st, i, st.Log.Contributions[:20])
			}
		}
	})
	list := lie("ListContributions", func(r *cerberusv1.ListContributionsResponse) {
		r.Contributions = r.GetContributions()[:20]
	})
	both := func(req *http.Request, next http.RoundTripper) (*http.Response, error) {
		return list(req, roundTripper(func(r *http.Request) (*http.Response, error) {
			return checks(r, next)
		}))
	}
	for _, via := range []proxy{list, both} {
		_, err = u.person(1, via).Grants(ctx)
		wantCause(t, err, client.ErrVerification)
	}
	u.wantGrant(st, 0, GrantDropped)
	if g := u.wantGrant(st, 1, GrantIgnored); !strings.Contains(g.Says, "counted although") {
		t.Errorf("got %q", g.Says)
	}
}

// wantNoShare checks that an aggregator ends a study for a cause, and erases its key.
func wantNoShare(t *testing.T, u *union, st *Study, cause string) {
	t.Helper()
	_, err := u.aggregators[0].Aggregate(t.Context(), st, false)
	wantCause(t, err, ErrOver)
	must(t, u.admin.Refresh(t.Context(), st))
	if !strings.Contains(err.Error(), cause) || !st.Ended() || len(st.Log.Shares) > 0 {
		t.Errorf("got %q and %d shares, want an end with %q", err, len(st.Log.Shares), cause)
	}
	wantCause(t, u.aggregators[0].WithKey(t.Context(), st, nil), ErrOver)
	if g := u.wantGrant(st, 0, GrantFailed); g.Earned != "0" {
		t.Errorf("got %+v", g)
	}
}

func testTooFew(t *testing.T, u *union) {
	st := u.open("few", nil)
	u.join(st, 0, nil)
	u.close(st)
	u.visit(st, 1)
	wantNoShare(t, u, st, "fewer than 20 people")
}

func testListOfSites(t *testing.T, u *union) {
	u.open("unlisted", nil)
	if list, err := u.admin.ListOfSites(t.Context(), 1); list != nil || err != nil {
		t.Errorf("got %v, %v, want no study of people", list, err)
	}
}

func testFalseRefusals(t *testing.T, u *union) {
	st := u.open("refusals", nil)
	u.join(st, 0, nil)
	u.crowd(st, 21)
	u.close(st)
	u.refuse(st, 1, 2)
	wantNoShare(t, u, st, "2 of the 22")
}

// With another policy in the log, the nodes take the credentials of people who are on no list.
func testForgedPolicy(t *testing.T, u *union) {
	st := u.propose("policy", nil)
	u.endorseWith(u.issuer, st, credentialtest.Policy())
	_, err := u.person(0, nil).Join(t.Context(), "policy", nil)
	wantCause(t, err, client.ErrVerification)
	u.crowd(st, 2)
	u.close(st)
	if v := u.visit(st, 0); v.Ballots != 2 || v.Refused != 2 {
		t.Errorf("got %+v, want both ballots refused", v)
	}
}

func testAggregatorsWait(t *testing.T, u *union) {
	st := u.open("wait", nil)
	u.crowd(st, 20)
	done := make(chan error)
	for _, s := range u.aggregators {
		own := *st
		go func() {
			_, err := s.Aggregate(t.Context(), &own, true)
			done <- err
		}()
	}
	u.close(st)
	must(t, errors.Join(<-done, <-done))
	_, err := u.aggregators[1].Result(t.Context(), "wait")
	must(t, err)
}
