package exchange_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// A hostile author owns every node but the buyer's required signers, which are the first ones. It
// can publish any record at any step, and the client follows the module to any name.

var authorScenarios = map[string]scenario{
	"no signer":  {rows: 5, members: 2, protocols: []exchange.Protocol{single, block}},
	"one signer": {rows: 9, members: 3, required: 1, protocols: []exchange.Protocol{single, block}},
	"a choice":   {rows: 5, members: 4, required: 2, protocols: []exchange.Protocol{salted}},
	"bulk":       {rows: 8, members: 3, required: 1, protocols: []exchange.Protocol{block, bulk}},
	"one node": {
		rows: 5, members: 3, required: 1, oneNode: true, protocols: []exchange.Protocol{single, block},
	},
}

var authorFaults = []*fault{
	{name: "module renamed", before: republish(true, (*world).currentMembers)},
	{name: "members added", before: republish(false, (*world).moreMembers)},
	{name: "members replaced", before: republish(false, (*world).ownMembers)},
	{name: "members replaced after", after: republish(false, (*world).ownMembers)},
	{name: "members removed", before: republish(false, (*world).loneMember)},
	{name: "renamed and replaced", before: republish(true, (*world).ownMembers)},
	{name: "renamed and removed", after: republish(true, (*world).loneMember)},
	{name: "members restored", before: republish(true, (*world).firstMembers)},
	{name: "own nodes forge", before: forge},
}

func republish(rename bool, choose func(*world) []abi.Address) action {
	return func(w *world, _ *member) error {
		name, serial := w.record.Name, w.record.Serial+1
		if rename {
			name = fmt.Sprint("risk-", serial)
		}
		w.record = newRecord(name, serial, choose(w))
		return nil
	}
}

func (w *world) currentMembers() []abi.Address { return w.record.Members }

func (w *world) firstMembers() []abi.Address { return addressesOf(w.nodes[:w.members]) }

func (w *world) loneMember() []abi.Address { return addressesOf(w.nodes[len(w.nodes)-1:]) }

func (w *world) moreMembers() []abi.Address {
	return append(slices.Clone(w.record.Members[:min(4, len(w.record.Members))]), w.addNode().address)
}

func (w *world) ownMembers() []abi.Address {
	w.addNode()
	w.addNode()
	return addressesOf(w.nodes[len(w.nodes)-2:])
}

// forge makes all of the author's nodes sign the same wrong answers, which only a required signer
// can notice.
func forge(w *world, _ *member) error {
	if w.required == 0 {
		return nil
	}

	for _, m := range w.nodes[w.required:] {
		m.lie = wrongAnswer
		w.liar = m
	}
	return nil
}

func addressesOf(nodes []*member) (list []abi.Address) {
	for _, m := range nodes {
		list = append(list, m.address)
	}
	return list
}

func (w *world) requiredSigners() members.Signers { return addressesOf(w.nodes[:w.required]) }

// checkAlone refuses a lone member if the seal had several at first, as package client does.
func (w *world) checkAlone(*seal.Signed) error {
	if w.members > 1 {
		return base.Explain(base.ErrRefused, base.ProblemOneNode)
	}
	return nil
}

// checkSigners checks the members that have signed an answer that is being opened.
func (w *world) checkSigners(question abi.Digest, answer []byte) {
	signed := w.signatures[[2]abi.Digest{question, abi.SumDigest(answer)}]
	hasSigned := func(m *member) bool { return signed[m.number] }
	trusted := w.required == 0 || slices.ContainsFunc(w.nodes[:w.required], hasSigned)

	if len(signed) < w.signers() || !trusted {
		w.errorf("an answer was opened with the signatures of the members %v", signed)
	}
}

// checkChargeable checks that nothing is paid for while the seal lacks a required signer.
func (w *world) checkChargeable() {
	isMember := func(m *member) bool { return w.record.HasMember(m.address) }
	if w.required > 0 && !slices.ContainsFunc(w.nodes[:w.required], isMember) {
		w.errorf("a call was charged without a required signer in the seal")
	}
}

// simulateAuthor runs a table to its end or to a noticed forgery. The author restores the first
// members after each error.
func simulateAuthor(t *testing.T, s scenario, faults schedule) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, s, faults)
		for {
			err := w.runProcess()
			if w.delivered == w.rows || errors.Is(err, base.ErrVerification) && w.liar != nil {
				return
			}
			if w.processes > 12 {
				w.errorf("the table does not end: %v", err)
				return
			}

			<-time.After(max(w.pause, 2*time.Minute))
			_ = faultOfAuthor("members restored").before(w, nil)
			for _, m := range w.nodes {
				m.left[members.Answer] = w.quota
			}
		}
	})
}

func faultOfAuthor(name string) *fault {
	return authorFaults[slices.IndexFunc(authorFaults, func(f *fault) bool { return f.name == name })]
}

// authorSchedule mixes up to five acts of the author with the other faults. It omits the lies of
// single members, which could make a required signer collude with the author.
func authorSchedule(seed uint64, others schedule) schedule {
	random := rand.New(rand.NewPCG(seed, 1))
	left := 1 + random.IntN(5)

	return func(number int, s step) *fault {
		if left > 0 && random.IntN(100) < 12 {
			left--
			return authorFaults[random.IntN(len(authorFaults))]
		}
		if f := others(number, s); f != nil && !strings.HasPrefix(f.name, "wrong") {
			return f
		}
		return nil
	}
}

// TestHostileAuthorAtEveryStep tries a third of the acts at each step, or all with the tag slow.
func TestHostileAuthorAtEveryStep(t *testing.T) {
	for name, s := range authorScenarios {
		t.Run(name, func(t *testing.T) {
			for at := range simulate(t, s, noFaults).steps {
				for i, f := range authorFaults {
					if (at+i)%slowtest.Or(3, 1) != 0 {
						continue
					}
					simulateAuthor(t, s, func(number int, _ step) *fault {
						if number == at {
							return f
						}
						return nil
					})
				}
			}
		})
	}
}

func TestHostileAuthorAmidFaults(t *testing.T) {
	for name, s := range authorScenarios {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(slowtest.Or(30, 2000)) {
				simulateAuthor(t, s, authorSchedule(seed, randomSchedule(seed)))
			}
		})
	}
}

// checkedProtocol checks the signers of the answers that a service opens.
type checkedProtocol struct {
	exchange.Protocol

	service *service
}

func (p checkedProtocol) Prepare(ctx context.Context, b *exchange.Block) (exchange.Query, error) {
	q, err := p.Protocol.Prepare(ctx, b)
	return checkedQuery{q, p.service}, err
}

type checkedQuery struct {
	exchange.Query

	service *service
}

func (q checkedQuery) Open(ctx context.Context, answer exchange.SignedAnswer) ([]any, error) {
	q.service.change(func() { q.service.checkSigners(digestOf(q.Request()), answer.Bytes()) })
	return q.Query.Open(ctx, answer)
}

// runCheckedService is [runService] with a check of each answer's signers.
func runCheckedService(t *testing.T, sc scenario, faults schedule, use func(*service)) *service {
	t.Helper()
	return runService(t, sc, faults, func(s *service) {
		s.cfg.Protocols = []exchange.Protocol{checkedProtocol{salted, s}}
		use(s)
	})
}

func TestHostileAuthorOfAService(t *testing.T) {
	answered := 0
	for _, sc := range []scenario{
		{members: 2},
		{members: 3, required: 1},
		{members: 4, required: 2},
		{members: 3, required: 1, oneNode: true},
	} {
		for seed := range uint64(slowtest.Or(10, 500)) {
			answered += runCheckedService(t, sc, authorSchedule(seed, noFaults), func(s *service) {
				s.load(8, tenthSecond)
			}).answered
		}
	}
	if answered == 0 {
		t.Error("no call was answered")
	}
}

func TestFailoverKeepsTheRequiredSigner(t *testing.T) {
	for name, fail := range map[string]func(*liveMember){
		"killed":  func(m *liveMember) { m.kill(time.Hour) },
		"frozen":  func(m *liveMember) { m.thawAt = time.Now().Add(time.Hour) },
		"stalled": func(m *liveMember) { m.delay = time.Minute },
	} {
		t.Run(name, func(t *testing.T) {
			for _, sc := range []scenario{
				{members: 4, required: 1},
				{members: 4, required: 1, oneNode: true},
				{members: 4, required: 2},
				{members: 4, required: 2, oneNode: true},
			} {
				runCheckedService(t, sc, noFaults, func(s *service) {
					s.after(midRun, func() { fail(s.find(s.nodes[0].address)) })
					errs := s.load(20, tenthSecond)

					// Only the last required signer is a single point of failure.
					if want := sc.required == 1 && name != "stalled"; want != (len(errs) > 0) {
						s.errorf("%d required signers: %d calls have failed: %v", sc.required, len(errs), errs)
					}
				})
			}
		})
	}
}

func TestAbsentSignerCostsNothing(t *testing.T) {
	check := func(w *world, err error) {
		t.Helper()
		if !errors.Is(err, base.ErrUnreachable) || !strings.Contains(err.Error(), "--signer") ||
			strings.Contains(err.Error(), "--one-node") || slices.Contains(w.steps, stepPay) {
			w.errorf("got %v", err)
		}
	}

	for _, oneNode := range []bool{false, true} {
		sc := scenario{
			rows: 2, members: 4, required: 1, oneNode: oneNode, protocols: []exchange.Protocol{salted},
		}
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, sc, noFaults)
			w.nodes[0].backAt = time.Now().Add(time.Hour)
			check(w, w.runProcess())
		})
		runService(t, sc, noFaults, func(s *service) {
			s.change(func() { s.find(s.nodes[0].address).kill(time.Hour) })
			err := s.call()
			s.change(func() { check(s.world, err) })
		})
	}
}

func TestRequiredSignerLeavesAllSharesUsable(t *testing.T) {
	s := scenario{rows: 6, members: 3, required: 1, quota: 2, protocols: []exchange.Protocol{single}}
	if w := simulate(t, s, noFaults); w.processes > 1 {
		w.errorf("three shares of two rows did not cover six")
	}
}

// TestResumedAnswerGetsTheRequiredSigner adds the requirement after the author's nodes have
// answered and signed.
func TestResumedAnswerGetsTheRequiredSigner(t *testing.T) {
	for _, oneNode := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := scenario{rows: 3, members: 3, oneNode: oneNode, protocols: []exchange.Protocol{block}}
			w := newWorld(t, s, func(_ int, s step) *fault {
				if s == stepDeliver {
					return faultNamed("crash before")
				}
				return nil
			})
			w.nodes[0].backAt = time.Now().Add(time.Minute)
			_ = w.runProcess()
			paid := w.charged

			w.schedule = noFaults
			w.required = 1
			if err := w.runProcess(); err == nil {
				w.errorf("the table has ended while its signer was absent")
			}

			<-time.After(time.Minute)
			if err := w.runProcess(); err != nil || paid == 0 || w.charged != paid {
				w.errorf("the table cost %s at first, and %s in the end: %v", paid, w.charged, err)
			}
		})
	}
}

// TestAbsentSignerKeepsItsPayment has the only required signer leave after it was paid. No other
// pair of members could replace its answer.
func TestAbsentSignerKeepsItsPayment(t *testing.T) {
	s := scenario{
		rows: 3, members: 3, required: 1, oneNode: true, protocols: []exchange.Protocol{block},
	}
	if w := simulate(t, s, onRuns(faultNamed("long absence"))); w.repaid > 0 || w.reported.Lost > 0 {
		w.errorf("%d rows were paid for again, and %d lost", w.repaid, w.reported.Lost)
	}
}
