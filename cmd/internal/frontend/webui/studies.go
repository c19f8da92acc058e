package webui

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// participant is the user as a member of issuers' lists. [party.Person] implements it.
type participant interface {
	Offers(ctx context.Context) ([]*party.Offer, error)
	Offer(ctx context.Context, ref string) (*party.Offer, error)
	Join(ctx context.Context, ref string, answers map[string]string) (*party.Grant, error)
	Leave(ctx context.Context, ref string) (*party.Grant, error)
	CheckReader(ctx context.Context, ref string) error
	Grants(ctx context.Context) ([]*party.Grant, error)
	Collect(ctx context.Context, to abi.Address, refs ...string) (*party.Collected, error)
}

// studiesPage is the state of the section. Without a home directory it has no studies.
type studiesPage struct {
	home   string
	person func() (participant, error)
	reader func() (studyReader, error)
	// starting is held while a job is started, so that only one runs at a time.
	starting sync.Mutex
}

var errNoHome = errors.New("the page has no home directory for member keys")

func (s *Server) openStudies(home string) {
	s.studies.home = home
	s.studies.person = func() (participant, error) { return party.NewPerson(s.client, home) }
	s.studies.reader = func() (studyReader, error) { return party.NewSession(s.client, home) }
}

// isMember reports whether the home has a member key, or may have one that cannot be read.
func (s *Server) isMember(ctx context.Context) bool {
	if s.studies.home == "" {
		return false
	}
	issuers, err := party.Issuers(ctx, s.studies.home)
	return len(issuers) > 0 || err != nil
}

// staysAnonymous reports whether a view on the way to a ballot must not sign with the user's key.
func (s *Server) staysAnonymous(v *visit) bool {
	return !v.URL.Query().Has("signed") && s.isMember(v.Context())
}

func (s *Server) studiesSection() section {
	calls := map[string]handler{
		"POST /studies/key":          s.postMemberKey,
		"POST /studies/join":         s.postBallot,
		"POST /studies/resend/{ref}": s.resendBallot,
		"POST /studies/leave/{ref}":  s.withdrawBallot,
		"POST /studies/collect":      s.postCollect,
	}
	withHome := func(h handler) handler {
		return func(v *visit) (part, error) {
			if s.studies.home == "" {
				return part{}, errNoHome
			}
			return h(v)
		}
	}
	for path, call := range calls {
		calls[path] = withHome(call)
	}
	return section{
		name: "studies", show: withHome(s.showStudies), calls: calls,
		raw:   map[string]http.HandlerFunc{"GET /studies/report/{ref}": s.saveReport},
		there: func(pulse) bool { return s.studies.home != "" },
	}
}

// studiesView is the overview of the user's studies.
type studiesView struct {
	// Doing is the key of the words for a running action. Done or Failed is its outcome.
	Doing  string
	Done   string
	Failed *trouble

	// Anonymous is set if the studies of sites were not read, because that takes the user's key.
	Anonymous bool
	Sites     []siteStudy
	// SitesUnread says why the studies of sites are missing.
	SitesUnread *trouble

	Keys   []memberKey
	Issuer field
	Offers []*party.Offer
	Grants []*party.Grant
	// Unread says why offers or grants are missing.
	Unread *trouble

	// Free can be collected now, and Held later.
	Earned, Free, Held typed.Amount
	Collect            collectForm
}

type memberKey struct {
	Issuer abi.Address
	Key    credential.Key
}

func (s *Server) showStudies(v *visit) (part, error) {
	if ref := v.URL.Query().Get("study"); ref != "" {
		return s.showBallot(v, ref)
	}
	if ref := v.URL.Query().Get("report"); ref != "" {
		return s.showReport(v, ref)
	}
	var outcome studiesView
	if j := s.jobs.latest(studiesSubject); j != nil && !j.wasSeen() {
		job := j.shown()
		if !job.Over {
			return part{template: "studies-running", data: job}, nil
		}
		outcome, _ = job.Data.(studiesView)
	}
	view := s.overview(v.Context(), v.lang)
	view.Done, view.Failed = outcome.Done, outcome.Failed
	if view.Anonymous = s.staysAnonymous(v); view.Anonymous {
		return part{template: "studies", data: view}, nil
	}
	var err error
	if view.Sites, err = s.siteStudies(v.Context(), rowsMax); err != nil {
		view.SitesUnread = new(s.explain(v.lang, err))
	}
	return part{template: "studies", data: view}, nil
}

// overview returns as much as can be read: the member keys are there without a node.
func (s *Server) overview(ctx context.Context, lang string) studiesView {
	view := studiesView{Issuer: field{ID: "issuer"}, Collect: newCollectForm(s.client.Address())}
	if err := s.fillOverview(ctx, &view); err != nil {
		view.Unread = new(s.explainStudy(lang, err))
	}
	return view
}

func (s *Server) fillOverview(ctx context.Context, view *studiesView) error {
	issuers, err := party.Issuers(ctx, s.studies.home)
	if err != nil || len(issuers) == 0 {
		return err
	}
	for _, issuer := range issuers {
		key, _, err := party.MemberKey(ctx, s.studies.home, issuer)
		if err != nil {
			return err
		}
		view.Keys = append(view.Keys, memberKey{issuer, key})
	}
	person, err := s.studies.person()
	if err != nil {
		return err
	}
	// A study whose outcome cannot be verified must not hide the others.
	var unread error
	view.Grants, unread = person.Grants(ctx)
	for _, g := range view.Grants {
		earned, _ := typed.ParseAmount(g.Earned) // an empty amount is zero
		uncollected, _ := typed.ParseAmount(g.Uncollected)
		held, _ := typed.ParseAmount(g.Held)
		view.Earned, view.Held = view.Earned+earned, view.Held+held
		view.Free += uncollected - min(held, uncollected)
	}
	view.Offers, err = person.Offers(ctx)
	return cmp.Or(unread, err)
}

// postMemberKey pins an issuer, and shows the overview with the key for it.
func (s *Server) postMemberKey(v *visit) (part, error) {
	typedIn := field{ID: "issuer", Value: v.PostFormValue("issuer")}
	issuer, ok := s.readAddress(v.lang, &typedIn)
	if !ok {
		return part{template: "issuer-form", data: typedIn, status: http.StatusUnprocessableEntity}, nil
	}
	if _, _, err := party.MemberKey(v.Context(), s.studies.home, issuer); err != nil {
		return part{}, err
	}
	return part{next: "#/studies"}, nil
}

// readAddress parses a field's value, or sets its fault.
func (s *Server) readAddress(lang string, f *field) (abi.Address, bool) {
	var form actForm
	read := actField{Kind: "address"}
	if form.read(&read, f.Value); read.Problem != "" {
		f.Fault = s.words.text(lang, read.Problem)
	}
	return form.address, read.Problem == ""
}

// explainStudy is [Server.explain] with the reasons why a user cannot take part or read a report.
func (s *Server) explainStudy(lang string, err error) trouble {
	for _, k := range []struct {
		kind error
		key  string
	}{
		{credential.ErrPowers, "studies.unsafe"},
		{party.ErrNotEndorsed, "studies.not-endorsed"},
		{party.ErrNotMember, "studies.not-member"},
		{party.ErrNotEligible, "studies.not-eligible"},
		{party.ErrNotOpen, "studies.not-open"},
		{party.ErrWithdrawn, "studies.state.withdrawn"},
		{party.ErrEnded, "studies.ended"},
		{party.ErrAnswersDiffer, "studies.differ"},
		{party.ErrUnfinished, "studies.unfinished"},
		{protocol.ErrNotReader, "studies.not-reader"},
		{errStudyBusy, "studies.busy"},
	} {
		if errors.Is(err, k.kind) {
			return trouble{s.words.text(lang, k.key), err.Error()}
		}
	}
	return s.explain(lang, err)
}

func (s *Server) studyTrouble(lang string, err error) (part, error) {
	return part{template: "study-trouble", data: s.explainStudy(lang, err)}, nil
}

// tablesOf returns the released tables of an offer, each by the texts of its questions.
func tablesOf(o *party.Offer) [][]string {
	tables := make([][]string, len(o.Tables))
	for i, names := range o.Tables {
		for _, name := range names {
			at := slices.IndexFunc(o.Questions, func(q party.Question) bool { return q.Name == name })
			if at >= 0 {
				name = o.Questions[at].Text
			}
			tables[i] = append(tables[i], name)
		}
	}
	return tables
}
