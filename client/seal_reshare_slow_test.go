//go:build slow

package client_test

import (
	"net/http"
	"path"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

// beforePublishing is a transport that calls a function before each record is sent.
type beforePublishing struct {
	next http.RoundTripper
	call func()
}

func (b beforePublishing) RoundTrip(r *http.Request) (*http.Response, error) {
	if path.Base(r.URL.Path) == "PublishSeal" {
		b.call()
	}
	return b.next.RoundTrip(r)
}

// A reshareRig has a Brain at the first two of four possible members, and a buyer that has asked 14
// of its 20 questions.
type reshareRig struct {
	*sealAuthor

	rig   *memberRig
	name  string
	buyer *client.Client
	brain *client.Brain
	// asked counts the buyer's answers.
	asked uint64
}

func newReshareRig(t *testing.T, shared *memberRig) *reshareRig {
	t.Helper()
	rig := *shared
	rig.t = t
	r := &reshareRig{sealAuthor: newSealAuthor(&rig), rig: &rig, name: path.Base(t.Name())}
	r.buyer = rig.user()

	b := blindtest.New(t)
	r.published(publish.New(r.Client).PublishSealedBrain(t.Context(), b.Module, b.Model,
		publish.SealTerms{
			Name: r.name, Members: rig.members[:2], Allow: map[abi.Address]uint64{r.buyer.Address(): 20},
		}))
	var err error
	r.brain, err = r.buyer.Open(t.Context(), r.name, client.OpenOptions{})
	r.check(err)

	r.ask(14)
	return r
}

// ask asks up to n questions, and stops at the first refusal.
func (r *reshareRig) ask(n int) {
	for range n {
		if _, err := r.brain.Ask(r.t.Context(), []byte(`{"x": 1}`)); err != nil {
			wantSealError(r.t, err, client.ErrNotAsked, "quota")
			return
		}
		r.asked++
	}
}

// wantTotal uses up the quota, and checks the number of all answers.
func (r *reshareRig) wantTotal(want uint64) {
	r.t.Helper()
	r.ask(100)
	if r.asked != want {
		r.t.Errorf("the buyer got %d answers, want %d", r.asked, want)
	}
}

func (r *reshareRig) keep(members []abi.Address) (*publish.SealStatus, error) {
	return publish.New(r.Client).SetSeal(r.t.Context(), r.name,
		publish.SealTerms{Members: members, KeepRemainders: true})
}

func (r *reshareRig) sell(questions uint64) *publish.Sold {
	r.t.Helper()
	sold, err := publish.New(r.Client).Sell(r.t.Context(),
		publish.Sale{Seal: r.name, Client: r.buyer.Address(), Questions: questions})
	r.check(err)
	return sold
}

func (r *reshareRig) wantRemainder(s *publish.SealStatus, before, after uint64, gain int64) {
	r.t.Helper()
	got := s.Remainders.Accounts
	if len(got) != 1 || got[0].Before != before || got[0].After != after || got[0].Gain != gain {
		r.t.Errorf("got %+v, want %d before, %d after and a gain of %d", got, before, after, gain)
	}
}

// TestKeepRemainders has four members and a fifth node. Its parts share the cluster, in order.
func TestKeepRemainders(t *testing.T) {
	shared := startMembers(t, 5, 4)
	for _, part := range []struct {
		name string
		run  func(*reshareRig)
	}{
		{"without the flag", (*reshareRig).withoutFlag},
		{"afterwards", (*reshareRig).afterwards},
		{"growing while asked", (*reshareRig).growsWhileAsked},
		{"replacing while asked", (*reshareRig).replacesWhileAsked},
		{"interrupted", (*reshareRig).interrupted},
		{"one new member", (*reshareRig).oneNewMember},
		{"versions", (*reshareRig).versions},
		{"linear model", (*reshareRig).linearModel},
		{"restored store", (*reshareRig).restoredStore},
		{"moved after growing", func(r *reshareRig) { r.moves(r.rig.members) }},
		{"moved after replacing", func(r *reshareRig) { r.moves(r.rig.members[2:]) }},
		{"absent member", (*reshareRig).absentMember},
	} {
		t.Run(part.name, func(t *testing.T) { part.run(newReshareRig(t, shared)) })
	}
}

func (r *reshareRig) withoutFlag() {
	s := r.published(publish.New(r.Client).SetSeal(r.t.Context(), r.name,
		publish.SealTerms{Members: r.rig.members}))
	got := s.Remainders.Accounts[0]
	if got.Gain < 4 || s.Quotas.Accounts[r.buyer.Address()] != 20 || !s.MembersChanged {
		r.t.Errorf("got %+v with the quotas %v", got, s.Quotas)
	}
	r.wantRemainder(s, 6, 6+uint64(got.Gain), got.Gain)
	r.wantTotal(14 + got.After)

	if quota := r.sell(8).Seals[0].Quotas.Accounts[r.buyer.Address()]; quota != 28 {
		r.t.Errorf("a sale of 8 has raised the quota from 20 to %d", quota)
	}
}

func (r *reshareRig) afterwards() {
	r.published(publish.New(r.Client).SetSeal(r.t.Context(), r.name,
		publish.SealTerms{Members: r.rig.members}))
	r.ask(2)
	r.sell(3)
	r.published(r.keep(nil))
	r.wantTotal(23)
}

func (r *reshareRig) growsWhileAsked() {
	r.node.next = beforePublishing{r.node.next, func() { r.ask(2) }}
	s := r.published(r.keep(r.rig.members))
	r.wantRemainder(s, 6, 20-r.asked, 0)
	r.wantTotal(20)

	r.sell(7)
	r.wantTotal(27)
	s = r.published(publish.New(r.Client).SealStatus(r.t.Context(), r.name))
	if got := s.Totals[r.buyer.Address()]; got != (publish.QuotaTotal{Granted: 27}) {
		r.t.Errorf("the total is %+v", got)
	}
}

func (r *reshareRig) replacesWhileAsked() {
	r.node.next = beforePublishing{r.node.next, func() { r.ask(2) }}
	r.published(r.keep(r.rig.members[2:]))
	r.wantTotal(20)

	// The first members return with their counts.
	r.sell(9)
	r.published(r.keep(r.rig.members))
	r.wantTotal(29)
}

// moves has the buyer replace its key after a change of members.
func (r *reshareRig) moves(members []abi.Address) {
	r.published(r.keep(members))
	r.ask(2)

	successor := r.rig.user()
	_, err := publish.New(r.Client).Move(r.t.Context(),
		publish.Move{From: r.buyer.Address(), To: successor.Address()})
	r.check(err)

	r.brain, err = successor.Open(r.t.Context(), r.name, client.OpenOptions{})
	r.check(err)
	r.wantTotal(20)
}

func (r *reshareRig) interrupted() {
	r.node.next = &failOnce{r.node.next, "PublishSeal", 1, false}
	_, err := r.keep(r.rig.members[2:])
	wantSealError(r.t, err, client.ErrRefused, "until you repeat")
	r.wantTotal(14)

	r.published(r.keep(r.rig.members[2:]))
	r.wantTotal(20)
}

func (r *reshareRig) oneNewMember() {
	r.ask(5)
	_, err := r.keep(r.rig.members[:3])
	wantSealError(r.t, err, client.ErrRefused, "second signature for only 0 of its 1")

	r.wantTotal(20)
	r.wantRemainder(r.published(r.keep(r.rig.members[:3])), 0, 0, 0)
	if sold := r.sell(1); len(sold.Warnings) != 1 {
		r.t.Errorf("a sale that cannot be signed has the warnings %q", sold.Warnings)
	}
}

func (r *reshareRig) versions() {
	ctx := r.t.Context()
	r.check(publish.New(r.Client).KeepSeal(ctx, r.name, "same weights"))
	_, err := r.keep(r.rig.members)
	wantSealError(r.t, err, client.ErrUsage, "has the same secret")
	_, err = publish.New(r.Client).RemoveSeal(ctx, "same weights")
	r.check(err)

	// New weights count from 0, so their quota is the total. The kept version has the old counts.
	r.published(r.keep(r.rig.members))
	r.check(publish.New(r.Client).KeepSeal(ctx, r.name, "old weights"))
	next := blindtest.New(r.t)
	r.published(publish.New(r.Client).PublishSealedBrain(ctx, next.Module, next.Model,
		publish.SealTerms{Name: r.name}))
	if quota := r.sell(5).Seals[0].Quotas.Accounts[r.buyer.Address()]; quota != 25 {
		r.t.Errorf("the new version has a quota of %d, want 25", quota)
	}
	r.brain, err = r.buyer.Open(ctx, "old weights", client.OpenOptions{})
	r.check(err)
	r.wantTotal(25)
}

func (r *reshareRig) linearModel() {
	ctx, terms := r.t.Context(), allowing(1, 4)
	terms.Name, terms.Members = "linear", r.rig.members[:2]
	b := blindtest.New(r.t, func(b *blindtest.Brain) { b.Face.Linear = true })
	old := r.published(publish.New(r.Client).PublishSealedBrain(ctx, b.Module, b.Model, terms))

	// The refusal comes before the record that stops the buyers.
	terms = publish.SealTerms{Members: r.rig.members[2:], KeepRemainders: true}
	_, err := publish.New(r.Client).SetSeal(ctx, "linear", terms)
	wantSealError(r.t, err, client.ErrUsage, "--allow-copy")
	if s := r.published(publish.New(r.Client).SealStatus(ctx, "linear")); s.Serial != old.Serial {
		r.t.Errorf("the refused change has published serial %d", s.Serial)
	}

	terms.AllowCopy = true
	r.wantRemainder(r.published(publish.New(r.Client).SetSeal(ctx, "linear", terms)), 4, 4, 0)
}

func (r *reshareRig) restoredStore() {
	r.published(r.keep(r.rig.members))
	backup := r.backup(r.rig)
	r.sell(3)

	r.sealAuthor = backup
	r.sell(4)
	r.published(r.keep(nil))
	r.wantTotal(27)
}

func (r *reshareRig) absentMember() {
	reports := r.published(publish.New(r.Client).SealStatus(r.t.Context(), r.name)).Reports
	stranded := uint64(10)
	for _, report := range reports {
		if report.Address == r.rig.members[0] {
			stranded -= report.Asked[r.buyer.Address()]
		}
	}
	r.rig.cluster.Stop(0)
	r.rig.cluster.Leader(4)

	_, err := r.keep(r.rig.members)
	wantSealError(r.t, err, client.ErrRefused, "has not reported its counts")

	s := r.published(r.keep(r.rig.members[1:]))
	if len(s.Remainders.Absent) != 1 {
		r.t.Errorf("absent: %v", s.Remainders.Absent)
	}
	r.wantRemainder(s, 6-stranded, 6-stranded, 0)
	r.wantTotal(20 - stranded)
}
