package client_test

import (
	"context"
	"errors"
	"net/http"
	"path"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// A buyer has bought soldQuestions at one unit each. It also has spareUnits, so that its balance
	// hides no excess of its quota.
	soldQuestions = 120
	spareUnits    = 1000
)

// A moveRig has a list with a price under two names, which share their counts.
type moveRig struct {
	*memberRig

	vendor *sealAuthor
	key    *list.SecretKey
	names  []string
}

func newMoveRig(r *memberRig, vendor *sealAuthor, name string) *moveRig {
	ctx := r.t.Context()
	m := &moveRig{r, vendor, list.NewSecretKey(), []string{name, name + "-kept"}}

	vendor.check(admin.New(vendor.Client).SetNetwork(ctx,
		&cerberusv1.Terms{PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 100, Transfers: true}))
	terms := publish.SealTerms{Name: name, Members: r.members, Price: "1"}
	vendor.published(vendor.publishList(m.key, terms))
	vendor.check(publish.New(vendor.Client).KeepSeal(ctx, name, m.names[1]))
	return m
}

// A purchase is a buyer with two identities.
type purchase struct {
	*moveRig

	old, next *client.Client
	move      publish.Move
	// asked counts the answers that either identity has received.
	asked int
}

func (r *moveRig) sell() *purchase {
	ctx := r.t.Context()
	p := &purchase{moveRig: r, old: r.user(), next: r.user()}
	p.move = publish.Move{From: p.old.Address(), To: p.next.Address()}

	_, err := admin.New(r.vendor.Client).IssueUnits(ctx,
		&cerberusv1.IssueUnitsRequest{To: p.move.From[:], Amount: strconv.Itoa(spareUnits)})
	r.vendor.check(err)
	_, err = publish.New(r.vendor.Client).Sell(ctx,
		publish.Sale{Seal: r.names[0], Client: p.move.From, Questions: soldQuestions})
	r.vendor.check(err)
	r.vendor.published(publish.New(r.vendor.Client).SetSeal(ctx, r.names[1],
		publish.SealTerms{Allow: map[abi.Address]uint64{p.move.From: soldQuestions}}))
	return p
}

// spend asks up to n questions under each name, and returns the number of answers.
func (p *purchase) spend(buyer *client.Client, n int) (answers int) {
	ctx := p.t.Context()
	for _, name := range p.names {
		s, err := buyer.Seal(ctx, name, client.SealOptions{})
		if err != nil {
			p.t.Error(err)
			continue
		}

		members := buyer.ProbeMembers(s, p.key.Public(), client.Payment{MaxPrice: "1"})
		done, _, _ := members.Evaluate(ctx, n) // The answers before a refusal count.
		members.HangUp(ctx)
		answers += done
	}

	p.asked += answers
	return answers
}

// wantComplete completes the move, and checks that the two identities together get exactly the
// questions that were sold, and pay for each.
func (p *purchase) wantComplete() {
	p.t.Helper()
	ctx := p.t.Context()
	for attempt := range 2 {
		moved, err := publish.New(p.vendor.Client).Move(ctx, p.move)
		if err != nil || len(moved.Absent)+len(moved.Warnings) > 0 || attempt > 0 && !moved.Repeated {
			p.t.Fatalf("Move = %+v, %v", moved, err)
		}
	}

	if n := p.spend(p.old, 1); n > 0 {
		p.t.Errorf("the old key got %d answers after the move", n)
	}
	if p.spend(p.next, 2*soldQuestions); p.asked != soldQuestions {
		p.t.Errorf("the two keys got %d answers, but %d were sold", p.asked, soldQuestions)
	}
	p.wantUnits(p.move.From, 0)
	p.wantUnits(p.move.To, spareUnits)
}

func (p *purchase) wantUnits(account abi.Address, want int) {
	p.t.Helper()
	purse, err := p.vendor.Account(p.t.Context(), account)
	if err != nil || purse.GetFree() != strconv.Itoa(want) {
		p.t.Errorf("%s has %s units, want %d; %v", account, purse.GetFree(), want, err)
	}
}

var errKilled = errors.New("killed")

// A killSwitch is the store and the transport of a client that is killed after some steps. A step
// is a write, or a call that changes a node. The last one takes effect, but has no response.
type killSwitch struct {
	client.Store

	next http.RoundTripper
	// before precedes each step, and kill follows the last.
	before, kill func()

	mu    sync.Mutex
	steps int
}

func (k *killSwitch) step(do func() error) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.steps == 0 {
		return errKilled
	}

	k.before()
	err := do()
	if k.steps--; k.steps == 0 {
		k.kill()
		return errKilled
	}
	return err
}

func (k *killSwitch) Write(name string, data []byte) error {
	if path.Dir(name) != "seals" {
		return k.Store.Write(name, data)
	}
	return k.step(func() error { return k.Store.Write(name, data) })
}

func (k *killSwitch) RoundTrip(r *http.Request) (resp *http.Response, err error) {
	changes := []string{"SetRole", "PublishSeal", "ConfirmSeal", "CorrectUnits", "IssueUnits"}
	if !slices.Contains(changes, path.Base(r.URL.Path)) {
		return k.next.RoundTrip(r)
	}

	err = k.step(func() (err error) {
		resp, err = k.next.RoundTrip(r) //nolint:bodyclose // It is returned, or closed below.
		return err
	})
	if err != nil && resp != nil {
		return nil, errors.Join(err, resp.Body.Close())
	}
	return resp, err
}

// interruptedMove runs a move that is killed after some steps, and reports whether it got that far.
// The old key spends before each step until it is refused, and both keys spend afterwards.
func (p *purchase) interruptedMove(steps int) (killed bool) {
	ctx, cancel := context.WithCancel(p.t.Context())
	defer cancel()

	refused := false
	k := &killSwitch{
		Store: p.vendor.store, next: p.transport(), steps: steps, kill: cancel,
		before: func() { refused = refused || p.spend(p.old, 1) == 0 },
	}
	_, err := publish.New(p.userBy(client.Config{Store: k, Transport: k})).Move(ctx, p.move)
	if killed = ctx.Err() != nil; err != nil && !killed {
		p.t.Fatal(err)
	}

	p.spend(p.old, 3)
	p.spend(p.next, 2*soldQuestions)
	if p.asked > soldQuestions {
		p.t.Errorf("after step %d, the keys got %d answers, but %d were sold", steps, p.asked,
			soldQuestions)
	}
	return killed
}

// Spending during an interrupted move never exceeds the original quota, and the repetition loses
// no question and no unit.
func TestInterruptedMove(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := startMembers(t, 3, 2)
	rig := newMoveRig(r, newSealAuthor(r), "watch")

	for steps, killed := 1, true; killed; steps++ {
		p := rig.sell()
		killed = p.interruptedMove(steps)
		if p.wantComplete(); t.Failed() {
			t.Fatalf("the move was killed after step %d", steps)
		}
		t.Log("passed step", steps)
	}
}

// A member is absent with questions that the vendor cannot see.
func TestMoveWithAbsentMember(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := startMembers(t, 3, 2)
	p := newMoveRig(r, newSealAuthor(r), "watch").sell()

	// The questions are free for a while, so that only the counts know of them.
	p.setPrice("0")
	free := p.spend(p.old, 20)
	p.setPrice("1")
	r.cluster.Stop(1)

	const share = soldQuestions / 2
	p.move.NoWait = true
	for range 2 {
		moved, err := publish.New(p.vendor.Client).Move(t.Context(), p.move)
		if err != nil || !slices.Equal(moved.Absent, r.members[1:]) {
			t.Fatalf("Move = %+v, %v", moved, err)
		}
		if s := moved.Seals[0]; s.Withheld != share || s.Moved != share-s.Asked {
			t.Errorf("got %+v, want %d questions withheld", s, share)
		}
		p.wantUnits(p.move.From, share)
	}

	if p.spend(p.next, 1) == 0 {
		t.Error("the new key gets no answer while a member is absent")
	}

	_, err := publish.New(p.vendor.Client).Move(t.Context(),
		publish.Move{From: p.move.To, To: abi.Address{1}})
	wantSealError(t, err, client.ErrUsage, "an earlier move is incomplete")

	r.cluster.Restart(1, nil)
	r.cluster.Await("the member's confirmation", func() bool {
		s, err := publish.New(p.vendor.Client).SealStatus(t.Context(), p.names[0])
		return err == nil && len(s.Unconfirmed()) == 0
	})
	p.spend(p.old, 1)
	if p.spend(p.next, 2*soldQuestions); p.asked > soldQuestions {
		t.Fatalf("the keys got %d answers, but %d were sold", p.asked, soldQuestions)
	}

	moved, err := publish.New(p.vendor.Client).Move(t.Context(), p.move)
	if err != nil || len(moved.Absent) > 0 || moved.Seals[0].Asked != uint64(free) {
		t.Fatalf("Move = %+v, %v", moved, err)
	}
	if p.spend(p.next, 2*soldQuestions); p.asked != soldQuestions {
		t.Errorf("the keys got %d answers, but %d were sold", p.asked, soldQuestions)
	}
	p.wantUnits(p.move.From, 0)
	p.wantUnits(p.move.To, spareUnits+free)
}

func (p *purchase) setPrice(price string) {
	for _, name := range p.names {
		p.vendor.published(publish.New(p.vendor.Client).SetSeal(p.t.Context(), name,
			publish.SealTerms{Price: price}))
	}
}

// testMoveAwaitsBookings moves a purchase whose old key has an open session.
func testMoveAwaitsBookings(t *testing.T, r *memberRig, a *sealAuthor) {
	p := newMoveRig(r, a, "booked").sell()
	open := probeMembers(t, p.old, p.names[0], p.key, client.Payment{MaxPrice: "1"})
	wantEvaluated(t, open, 3, 3, "")
	p.asked = 3

	ctx := client.WithEvents(t.Context(), func(e client.Event) {
		if e.Phase == phases.WaitForBooking {
			open.HangUp(t.Context())
		}
	})
	_, err := publish.New(a.Client).Move(ctx, p.move)
	a.check(err)
	open.HangUp(t.Context())
	p.wantComplete()
}

// testMoveRefusals checks the moves that must change nothing.
func testMoveRefusals(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx, old, next := t.Context(), abi.Address{0xa1}, abi.Address{0xa2}
	terms := allowing(0xa1, 10)
	terms.Name, terms.Members, terms.Valid = "refusals", r.members, 72*time.Hour
	a.published(a.publishList(list.NewSecretKey(), terms))

	// The backup knows that the old quota is closed, but misses the grant.
	direct := a.node.next
	a.node.next = &failOnce{direct, "PublishSeal", 1, false}
	_, err := publish.New(a.Client).Move(ctx, publish.Move{From: old, To: next})
	wantSealError(t, err, client.ErrRefused, "repeat it")
	stale := a.backup(r)
	moving := a.published(publish.New(a.Client).SealStatus(ctx, "refusals")).Moving
	if len(moving) != 1 || moving[0] != (publish.Move{From: old, To: next}) {
		t.Errorf("the incomplete moves are %v", moving)
	}

	_, err = publish.New(a.Client).Move(ctx, publish.Move{From: old, To: next})
	a.check(err)
	_, err = publish.New(a.Client).Sell(ctx, publish.Sale{Seal: "refusals", Client: old, Questions: 5})
	wantSealError(t, err, client.ErrUsage, "sell to "+next.String())
	_, err = publish.New(stale.Client).Move(ctx, publish.Move{From: old, To: next})
	wantSealError(t, err, client.ErrUsage, "has no quota")

	for text, move := range map[string]publish.Move{
		"old address and its new one": {From: next, To: next},
		"your own address":            {From: a.Address(), To: next},
		"has no quota":                {From: abi.Address{0xa3}, To: next},
		"was itself replaced":         {From: next, To: old},
		"have gone to":                {From: old, To: abi.Address{0xa3}},
	} {
		_, err := publish.New(a.Client).Move(ctx, move)
		wantSealError(t, err, client.ErrUsage, text)
	}

	a.check(admin.New(a.Client).SetRole(ctx, next, cerberusv1.Role_ROLE_ADMIN, true))
	_, err = publish.New(a.Client).Move(ctx, publish.Move{From: next, To: abi.Address{0xa3}})
	wantSealError(t, err, client.ErrRefused, "is an admin")
	a.check(admin.New(a.Client).SetRole(ctx, next, cerberusv1.Role_ROLE_ADMIN, false))

	s := a.published(publish.New(a.Client).SealStatus(ctx, "refusals"))
	if quotas := s.Quotas.Accounts; len(quotas) != 2 || quotas[old] != 0 || quotas[next] != 10 {
		t.Errorf("the quotas are %v", quotas)
	}
	if len(s.Moving) > 0 {
		t.Errorf("the incomplete moves are %v", s.Moving)
	}
}
