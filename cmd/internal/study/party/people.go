package party

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
)

// Each of these errors comes with [client.ErrRefused].
var (
	// ErrNotEndorsed is returned when no issuer that the person has pinned endorsed a study.
	ErrNotEndorsed = protocol.ErrNotEndorsed
	// ErrNotMember is returned when the person's key is not on a study's list.
	ErrNotMember = credential.ErrNotListed
	// ErrNotEligible is returned when the person's attributes are outside a study's ranges.
	ErrNotEligible = credential.ErrOutOfRange
	// ErrNotOpen is returned when an aggregator has not published its key yet.
	ErrNotOpen = errors.New("the study is not open yet")
	// ErrEnded is returned when a study no longer takes ballots and withdrawals.
	ErrEnded = errors.New("the study has ended")
	// ErrAnswersDiffer is returned when the person has a ballot with other answers.
	ErrAnswersDiffer = errors.New("the ballot has other answers")
	// ErrWithdrawn is returned for an attempt to join a study again after leaving it.
	ErrWithdrawn = errors.New("the ballot was withdrawn")
	// ErrNoBallot is returned when the person has not joined a study.
	ErrNoBallot = errors.New("no ballot")
)

// A Person is a member of issuers' lists. It is safe for concurrent use.
//
// A Person never signs with the home's identity. It reads under a new random key each time, and
// acts in each study under the address derived for that study, over separate connections.
type Person struct {
	// Now is the person's own clock.
	Now func() time.Time
	// Progress, if not nil, is told each slow step.
	Progress func(text string)

	// parent is only for [client.Client.WithIdentity].
	parent *client.Client
	store  *Store
}

// NewPerson returns the person of a home directory, who uses the nodes and pins of c.
func NewPerson(c *client.Client, home string) (*Person, error) {
	store, err := OpenStore(home)
	if err != nil {
		return nil, err
	}
	return &Person{Now: time.Now, parent: c, store: store}, nil
}

// as calls use with a session that signs with key, or with a random key if that is nil.
func (p *Person) as(key *client.IdentityKey, use func(*Session) error) error {
	c, err := p.parent.WithIdentity(key)
	if err != nil {
		return err
	}
	defer c.Close()
	return use(&Session{Client: c, Store: p.store, Now: p.Now, Progress: p.Progress})
}

// Read calls use with a session under a new random key, which sees only studies of people.
func (p *Person) Read(use func(*Session) error) error { return p.as(nil, use) }

// An Offer is a study that a person can join.
type Offer struct {
	// ID is NAME@DIGEST with the whole digest. Ref is shorter, for display: an owner can find two
	// studies with one Ref.
	ID      string    `json:"id"`
	Ref     string    `json:"study"`
	Name    string    `json:"name"`
	Purpose string    `json:"purpose"`
	Ends    time.Time `json:"ends"`
	// Pay is in units.
	Pay    string      `json:"pay"`
	Issuer abi.Address `json:"issuer"`
	// Owner and Aggregators are the readers of the result.
	Owner       abi.Address   `json:"owner"`
	Aggregators []abi.Address `json:"aggregators"`
	// Members is the size of the list. The person hides among the Eligible ones, who fit the ranges.
	Members  int `json:"members"`
	Eligible int `json:"eligible"`
	// Minimum is the smallest number of people for whom a result is released.
	Minimum   int        `json:"minimum"`
	Questions []Question `json:"questions"`
	// Tables has, for each released count, the names of the questions that it crosses.
	Tables [][]string `json:"tables"`
	// Repeats are the studies that the person has joined and that ask some of the same questions.
	Repeats []Repeat `json:"repeats,omitempty"`
	// Consent is the text to show before joining. Each of its lines ends in a newline.
	Consent string `json:"consent"`

	study  *Study
	roll   *roll
	secret credential.Secret
}

// A Repeat is another study, with the names of the questions that an [Offer] asks again.
type Repeat struct {
	Ref       string   `json:"study"`
	Questions []string `json:"questions"`
}

// A Question is a column of a study of people.
type Question struct {
	Name string `json:"name"`
	// Text is the wording of the question, or else its name.
	Text string `json:"text"`
	// Choices lacks "no answer", which every question allows.
	Choices []string `json:"choices"`
}

// Check returns an error if answers has an unknown question or choice.
func (o *Offer) Check(answers map[string]string) error {
	_, err := choicesOf(o.study, answers)
	return err
}

// Choice returns the choice that a valid answer is sent as, such as "<15" for the number 14.
func (o *Offer) Choice(q Question, answer string) string {
	file := o.study.File
	given, _ := file.Choices(map[string]string{q.Name: answer}) // an invalid one matches no choice
	for _, choice := range q.Choices {
		if sent, _ := file.Choices(map[string]string{q.Name: choice}); slices.Equal(sent, given) {
			return choice
		}
	}
	return study.NoAnswer
}

func choicesOf(st *Study, answers map[string]string) ([]int, error) {
	choices, err := st.File.Choices(answers)
	if err != nil {
		return nil, misuse("%w", err)
	}
	return choices, nil
}

// Offers returns the studies that the person can join and has not joined, newest first.
func (p *Person) Offers(ctx context.Context) (offers []*Offer, err error) {
	secrets, err := p.store.secrets(ctx)
	if len(secrets) == 0 || err != nil {
		return nil, err
	}
	ballots, err := p.store.ballots(ctx)
	if err != nil {
		return nil, err
	}
	err = p.as(nil, func(s *Session) error {
		list, err := s.List(ctx)
		for _, st := range list {
			if slices.ContainsFunc(ballots, func(b *ballot) bool { return b.Study == st.Digest }) {
				continue
			}
			switch o, err := s.offer(ctx, st, secrets); {
			case err == nil:
				offers = append(offers, o)
			case !errors.Is(err, client.ErrRefused) && !errors.Is(err, client.ErrVerification):
				return err
			}
		}
		return err
	})
	return offers, err
}

// Offer returns the study that ref names, as NAME or NAME@DIGEST, or the reason why the person
// cannot join it. Studies that no pinned issuer endorsed do not make a name ambiguous.
func (p *Person) Offer(ctx context.Context, ref string) (offer *Offer, err error) {
	r, err := parseReference(ref)
	if err != nil {
		return nil, err
	}
	secrets, err := p.store.secrets(ctx)
	if err != nil {
		return nil, err
	}
	err = p.as(nil, func(s *Session) error {
		found, why, err := s.loadAll(ctx, r)
		if err != nil {
			return err
		}
		var refs []string
		for _, st := range found {
			switch o, err := s.offer(ctx, st, secrets); {
			case err == nil:
				offer, refs = o, append(refs, o.ID)
			case why == nil || errors.Is(why, ErrNotEndorsed):
				why = err
			}
		}
		switch {
		case len(refs) == 1:
			return nil
		case len(refs) > 1:
			return misuse("%d studies are called %s; name one of them: %s", len(refs), r.name,
				strings.Join(refs, ", "))
		case len(found) > 1 && errors.Is(why, ErrNotEndorsed):
			for _, st := range found {
				refs = append(refs, st.Ref())
			}
			return refusal(ErrNotEndorsed, "%d studies are called %s, and no issuer of yours has "+
				"endorsed any of them: %s", len(refs), r.name, strings.Join(refs, ", "))
		case why != nil:
			return why
		}
		return refusal(ErrUnknown, "the cluster has no study of people called %.100q; `cerberus study "+
			"list` shows those that you can join, and a site joins with its table", ref)
	})
	if err != nil {
		return nil, err
	}
	return offer, nil
}

// offer checks that the person can join a study. It downloads no list before it has verified the
// endorsement, because anyone can put a public leaf into a list of invented members.
func (s *Session) offer(
	ctx context.Context, st *Study, secrets map[abi.Address]credential.Secret,
) (*Offer, error) {
	file := st.File
	secret, pinned := secrets[file.Issuer]
	switch {
	case !file.People():
		return nil, misuseOfKind(st)
	case !pinned && len(secrets) > 0:
		return nil, refusal(ErrNotEndorsed, "study %s is for the members of %s, but this home has "+
			"member keys only for %s; if your issuer confirms the first address, send it the output of "+
			"`cerberus study key %[2]s` for a new list and a new study, or use the --home that has "+
			"that key", st.Ref(), file.Issuer, Names(nil).list(issuersOf(secrets)))
	case !pinned:
		return nil, refusal(ErrNotEndorsed, "study %s is for the members of %s, and this home has no "+
			"member key for that issuer; use the --home in which you ran `cerberus study key`", st.Ref(),
			file.Issuer)
	case st.Endorsed(&st.Log) != nil:
		return nil, refusal(ErrNotEndorsed, "your issuer, %s, has not endorsed study %s; you can join "+
			"once it has", file.Issuer, st.Ref())
	}
	if err := s.checkOpen(st); err != nil {
		return nil, err
	}
	if missing := st.missing(st.Accepted); len(missing) > 0 {
		return nil, refusal(ErrNotOpen, "study %s is not open yet: it is waiting for %s to accept",
			st.Ref(), Names(nil).list(missing))
	}
	r, err := s.fetchRoll(ctx, st)
	if err != nil {
		return nil, err
	}
	switch member, listed := r.Find(secret.Key()); {
	case !listed:
		return nil, refusal(ErrNotMember, "your member key is not on the list of study %s; send the "+
			"output of `cerberus study key %s` to the issuer for its next list", st.Ref(), file.Issuer)
	case !r.ranges.Fit(member):
		return nil, refusal(ErrNotEligible, "study %s is for members with %s, and the issuer's list has "+
			"other values for you", st.Ref(), describeWhere(st))
	}
	repeats, err := s.Store.repeats(ctx, st)
	if err != nil {
		return nil, err
	}
	return newOffer(st, r, secret, repeats), nil
}

// misuseOfTable reports a study of people where one of sites is needed.
func misuseOfTable(st *Study) error {
	return misuse("study %s is one of people, so it takes no table; give each answer as --answer "+
		"QUESTION=CHOICE", st.Ref())
}

// misuseOfKind reports a study of sites where one of people is needed.
func misuseOfKind(st *Study) error {
	return refusal(protocol.ErrRole, "%s is a study of sites, not of people: each site runs "+
		"`cerberus study join %[1]s TABLE`", st.Ref())
}

// checkOpen returns [ErrEnded] unless a study takes ballots and withdrawals.
func (s *Session) checkOpen(st *Study) error {
	switch {
	case st.Ended():
		return refusal(ErrEnded, "study %s %s", st.Ref(), st.Status(s.Now(), nil))
	case !s.Now().Before(st.File.Ends) || len(st.Log.Checks) > 0:
		return refusal(ErrEnded, "study %s closed at %s", st.Ref(), st.File.Ends.Format(time.RFC3339))
	}
	return nil
}

func newOffer(st *Study, r *roll, secret credential.Secret, repeats []Repeat) *Offer {
	file := st.File
	o := &Offer{
		Ref: st.Ref(), Name: file.Name, Purpose: file.Purpose, Ends: file.Ends, Pay: file.Pay.String(),
		Issuer: file.Issuer, Owner: st.Opening.Owner, Aggregators: file.Aggregators,
		Members: r.Len(), Eligible: r.Count(r.ranges), Minimum: file.Minimum, Repeats: repeats,
		ID: fmt.Sprintf("%s@%x", file.Name, st.Digest[:]), study: st, roll: r, secret: secret,
	}
	for _, c := range file.Columns {
		q := Question{Name: c.Name, Text: c.Question, Choices: c.Values}
		if q.Text == "" {
			q.Text = c.Name
		}
		o.Questions = append(o.Questions, q)
	}
	for _, a := range file.Analyses {
		o.Tables = append(o.Tables, a.On)
	}
	pay := "There is no pay."
	if file.Pay > 0 {
		pay = fmt.Sprintf("You get %s units if your ballot is counted, with any answers or none.", o.Pay)
	}
	o.Consent = describePoll(st, r) +
		"Your name is not sent, but the node sees your network address. All aggregators together " +
		"could read your answers.\n" +
		fmt.Sprintf("%s A ballot cannot change. You can withdraw until %s, but cannot then join "+
			"again.\n", pay, file.Ends.Format(time.RFC3339)) +
		"If two studies ask the same question, the difference of their results can show the answer " +
		"of a member who joins only one, or who answers differently.\n"
	for _, earlier := range repeats {
		o.Consent += fmt.Sprintf("Repeated: you joined %s, which also asks %s.\n", earlier.Ref,
			strings.Join(earlier.Questions, ", "))
	}
	return o
}

// describePoll says who may join a study of people, what it asks, and which counts go to whom. r is
// nil for a party that does not have the list.
func describePoll(st *Study, r *roll) string {
	file, b := st.File, new(strings.Builder)
	fmt.Fprintf(b, "%s: %s\nIssuer: %s.", st.Ref(), file.Purpose, file.Issuer)
	switch {
	case r != nil && len(file.Where) > 0:
		fmt.Fprintf(b, " Its list has %d members; %d may join, with %s.", r.Len(), r.Count(r.ranges),
			describeWhere(st))
	case r != nil:
		fmt.Fprintf(b, " Its list has %d members; all may join.", r.Len())
	case len(file.Where) > 0:
		fmt.Fprintf(b, " Members with %s may join.", describeWhere(st))
	}
	for _, c := range file.Columns {
		fmt.Fprintf(b, "\nQuestion %s: %s [%s]", c.Name, cmp.Or(c.Question, c.Name),
			strings.Join(c.Values, ", "))
	}
	return fmt.Sprintf("%s\nAggregators: %s. Readers: these and the owner, %s.\n"+
		"Released once, as counts over at least %d people: %s.\n", b, Names(nil).list(file.Aggregators),
		st.Opening.Owner, file.Minimum, strings.Join(file.Releases(), "; "))
}

func describeWhere(st *Study) string {
	texts := make([]string, len(st.File.Where))
	for i, c := range st.File.Where {
		texts[i] = fmt.Sprintf("%s %d to %d", c.Attribute, c.Min, c.Max)
		if c.Min == c.Max {
			texts[i] = fmt.Sprintf("%s %d", c.Attribute, c.Min)
		}
	}
	return strings.Join(texts, " and ")
}
