package webui

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

const (
	pollRef = "wages@41b7000000000000"
	// markup stands for every text that a study's owner chooses.
	markup = `"><img src=x>`
)

// fakePerson has one study, and records its calls.
type fakePerson struct {
	grants    []*party.Grant
	answers   map[string]string
	collected []abi.Address
	// hold, if not nil, delays Join until it is closed.
	hold chan struct{}
}

func (f *fakePerson) Offers(ctx context.Context) ([]*party.Offer, error) {
	if len(f.grants) > 0 {
		return nil, nil
	}
	o, err := f.Offer(ctx, "wages")
	return []*party.Offer{o}, err
}

func (*fakePerson) Offer(_ context.Context, ref string) (*party.Offer, error) {
	if !strings.HasPrefix(pollRef, ref) {
		return nil, party.ErrNotEndorsed
	}
	return &party.Offer{
		ID: pollRef, Ref: pollRef, Name: "wages", Purpose: markup,
		Pay: "1500", Owner: abi.Address{0x9a},
		Aggregators: []abi.Address{{0x11}, {0x22}}, Members: 300, Eligible: 240, Minimum: 100,
		Questions: []party.Question{
			{Name: "fair", Text: "Is your pay fair?", Choices: []string{"yes", markup}},
			{Name: markup, Text: markup, Choices: []string{"day", "night"}},
		},
		Repeats: []party.Repeat{{Ref: "earlier@01", Questions: []string{markup}}},
		Tables:  [][]string{{"fair", markup}},
	}, nil
}

func (f *fakePerson) Join(
	_ context.Context, ref string, answers map[string]string,
) (*party.Grant, error) {
	if f.hold != nil {
		<-f.hold
	}
	f.answers = answers
	f.grants = []*party.Grant{{
		Ref: ref, Name: "wages", Purpose: markup, Answers: answers, State: party.GrantSent,
		CanLeave: true,
	}}
	return f.grants[0], nil
}

func (f *fakePerson) Leave(context.Context, string) (*party.Grant, error) {
	f.grants[0].State, f.grants[0].CanLeave = party.GrantWithdrawn, false
	return f.grants[0], nil
}

func (*fakePerson) CheckReader(context.Context, string) error { return nil }

func (f *fakePerson) Grants(context.Context) ([]*party.Grant, error) { return f.grants, nil }

func (f *fakePerson) Collect(
	_ context.Context, to abi.Address, _ ...string,
) (*party.Collected, error) {
	f.collected = append(f.collected, to)
	return &party.Collected{To: to, Units: "1500"}, nil
}

// memberVisitor returns a visitor who has a member key.
func memberVisitor(t *testing.T) (*visitor, *fakePerson) {
	t.Helper()
	v, person := newVisitor(t), &fakePerson{}
	v.server.openStudies(t.TempDir())
	v.server.studies.person = func() (participant, error) { return person, nil }
	v.server.studies.reader = func() (studyReader, error) { return new(fakeReader), nil }
	v.call("POST /studies/key", url.Values{"issuer": {abi.Address{0x88}.String()}})
	return v, person
}

// studies returns the overview once the running action is over.
func (v *visitor) studies() string {
	v.tb.Helper()
	_, page := v.call("GET /view/studies", nil)
	if jobPath.MatchString(page) {
		page = v.last(page)
	}
	if strings.Contains(page, "<img") {
		v.tb.Errorf("an owner's text became markup: %s", page)
	}
	return page
}

func TestMemberKeyIsThatOfTheCommand(t *testing.T) {
	v, _ := memberVisitor(t)
	key, created, err := party.MemberKey(t.Context(), v.server.studies.home, abi.Address{0x88})
	if err != nil || created {
		t.Fatal(created, err)
	}
	wantText(t, v.studies(), key.String(), "wages "+markup, "1,500 units", "!Your grants")
	status, page := v.call("POST /studies/key", url.Values{"issuer": {markup}})
	if status != http.StatusUnprocessableEntity || strings.Contains(page, "<img") {
		t.Errorf("an invalid address: %d %s", status, page)
	}
}

func TestBallotNeedsConsentToItsStudy(t *testing.T) {
	v, person := memberVisitor(t)
	_, page := v.call("GET /view/studies?study=wages", nil)
	wantText(t, page, "Is your pay fair? × "+markup, "at least 100 people", "one of 240 members",
		"you joined earlier@01 : "+markup, "cannot join again",
		"Owner "+abi.Address{0x9a}.String(), "Aggregator "+abi.Address{0x22}.String(), "1,500 units")
	if n := strings.Count(page, `value="" checked`); n != 2 || strings.Count(page, " checked") != 2 ||
		strings.Contains(page, "<img") {
		t.Errorf("only the two controls for no answer may be checked, and text stays text: %s", page)
	}
	_, page = v.call("GET /view/studies?study=other", nil)
	wantText(t, page, "None of your issuers has endorsed")

	form := url.Values{"study": {"wages"}, "answer-0": {markup}}
	for _, agree := range []string{"", "wages@ffff000000000000"} {
		form.Set("agree", agree)
		status, page := v.call("POST /studies/join", form)
		kept := regexp.MustCompile(`name="answer-0" value="[^"]+" checked`).MatchString(page)
		if status != http.StatusUnprocessableEntity || !kept {
			t.Errorf("with consent to %q: %d %s", agree, status, page)
		}
	}
	v.call("POST /studies/resend/"+pollRef, nil)
	if v.studies(); person.grants != nil {
		t.Fatal("a ballot was sent without consent")
	}

	form.Set("agree", pollRef)
	v.call("POST /studies/join", form)
	wantText(t, v.studies(), "Your answers were sent", "fair "+markup, "No answer", "Withdraw")
	if want := map[string]string{"fair": markup, markup: ""}; !maps.Equal(person.answers, want) {
		t.Errorf("the answers are %q", person.answers)
	}
	v.call("POST /studies/leave/"+pollRef, nil)
	wantText(t, v.studies(), "You withdrew", "!Withdraw")
}

func TestOneActionOnStudiesAtATime(t *testing.T) {
	v, person := memberVisitor(t)
	person.hold = make(chan struct{})
	v.call("POST /studies/join", url.Values{"study": {pollRef}, "agree": {pollRef}})
	_, page := v.call("GET /view/studies", nil)
	wantText(t, page, "Proving your membership")
	_, page = v.call("POST /studies/leave/"+pollRef, nil)
	wantText(t, page, "still running")
	close(person.hold)
	wantText(t, v.studies(), "Your answers were sent")
}

func TestCollectingNeedsTheWarning(t *testing.T) {
	v, person := memberVisitor(t)
	person.grants = []*party.Grant{
		{State: party.GrantCounted, Earned: "1500", Uncollected: "1500", Held: "0"},
		{State: party.GrantCounted, Earned: "2.5", Uncollected: "2.5", Held: "2.5"},
	}
	wantText(t, v.studies(), "earned 1,502.5 units. You can collect 1,500 now. 2.5 units are held",
		"Collecting shows the cluster")
	form := url.Values{"to": {abi.Address{7}.String()}}
	status, _ := v.call("POST /studies/collect", form)
	if v.studies(); status != http.StatusUnprocessableEntity || person.collected != nil {
		t.Fatalf("without the tick: status %d, collected to %v", status, person.collected)
	}
	form.Set("understood", "on")
	v.call("POST /studies/collect", form)
	wantText(t, v.studies(), "Moved 1,500 units to "+abi.Address{7}.String())
}

func TestEveryStateOfABallotHasWords(t *testing.T) {
	v := newVisitor(t)
	for _, v.lang = range languages {
		for _, state := range []party.GrantState{
			party.GrantUnsent, party.GrantSent, party.GrantWithdrawn, party.GrantCounted,
			party.GrantRefused, party.GrantDropped, party.GrantIgnored, party.GrantFailed,
			party.GrantUnknown,
		} {
			page := v.rendered("grant", &party.Grant{State: state, CanLeave: true})
			missing := state == party.GrantUnsent || state == party.GrantDropped
			if strings.Contains(page, "/studies/resend/") != missing {
				t.Errorf("%s: %s", state, page)
			}
		}
	}
}
