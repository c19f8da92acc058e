package exchange_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// runTime is the duration of a run in a service.
const runTime = 20 * time.Millisecond

// A service is a world with a server that makes concurrent calls with failover.
type service struct {
	*world

	cfg  exchange.Config
	live []*liveMember

	// mu guards the world, the members and the fields below. It is not held while time passes.
	mu     sync.Mutex
	random io.Reader
	// electedAt is the end of an election.
	electedAt time.Time
	// funds is the buyer's balance before any charge.
	funds typed.Amount

	calls, answered, lost, overdue int
	longest                        time.Duration
	// asked counts all rows, and received those that have found their callers in [service.callFor].
	asked, received int
}

// runService calls use with a new service, and then checks that the members could charge no more
// than the answered rows and the reported losses.
func runService(t *testing.T, sc scenario, faults schedule, use func(*service)) (s *service) {
	t.Helper()
	sc.session = true
	sc.failover = true
	sc.quota = cmp.Or(sc.quota, 100_000)
	sc.rows = max(sc.rows, 1)
	if sc.protocols == nil {
		sc.protocols = []exchange.Protocol{salted}
	}

	synctest.Test(t, func(t *testing.T) {
		s = newService(newWorld(t, sc, faults))
		defer s.cfg.Roster.Close()
		use(s)
	})
	s.t = t

	signed := 0
	for _, m := range s.nodes {
		for _, count := range m.vouchers {
			signed += int(count)
		}
	}
	if signed > s.answered+s.lost {
		s.errorf("vouchers for %d rows have bought %d answers and %d reported losses", signed,
			s.answered, s.lost)
	}
	return s
}

func newService(w *world) *service {
	s := &service{world: w, cfg: w.config(), random: seeded("service"), funds: math.MaxInt64}
	cfg := &s.cfg
	cfg.Env.Rand = s
	cfg.Env.OnEvent = s.noteEvent
	cfg.Policy = retry.Patient(retry.DefaultTimeout)
	cfg.Dial = s.dial
	cfg.Seal = s
	cfg.Renew = func(ctx context.Context, _ bool) { s.Refresh(ctx) }
	cfg.Protocols = w.protocols
	cfg.Wallet.Balance = func(context.Context) (typed.Amount, bool) {
		defer s.lock()()
		return s.funds - s.charged, true
	}

	// live has the members in the order in which a table tries them.
	for _, m := range members.NewRound(&cfg.Config, nil).Members {
		s.find(m.Address)
	}
	cfg.Roster = members.NewRoster(cfg.Env, s.dial, &cfg.Link.Losses)
	return s
}

func (s *service) lock() (unlock func()) {
	s.mu.Lock()
	return s.mu.Unlock
}

// change alters the world while calls may be running.
func (s *service) change(apply func()) {
	defer s.lock()()
	apply()
}

func (s *service) Read(p []byte) (int, error) {
	defer s.lock()()
	return s.random.Read(p)
}

func (s *service) Terms() members.Terms {
	defer s.lock()()
	return s.terms
}

func (s *service) Refresh(ctx context.Context) {
	defer s.lock()()
	s.world.Refresh(ctx)
}

func (s *service) noteEvent(e base.Event) {
	defer s.lock()()
	switch e.Phase {
	case phases.Loss:
		s.lost += int(e.Done)
		s.warned += int(e.Done)
		s.trace = append(s.trace, "loss "+e.Detail)
	case phases.Overdue:
		s.overdue++
	default:
		s.world.noteEvent(e)
	}
}

func (s *service) find(address abi.Address) *liveMember {
	i := slices.IndexFunc(s.live, func(m *liveMember) bool { return m.address == address })
	if i >= 0 {
		return s.live[i]
	}

	i = slices.IndexFunc(s.nodes, func(m *member) bool { return m.address == address })
	m := &liveMember{member: s.nodes[i], service: s, runs: make(map[string]*liveRun), delay: runTime}
	m.left[members.Signature] = 100_000
	s.live = append(s.live, m)
	return m
}

func (s *service) dial(_ context.Context, address abi.Address) (*transport.MemberConn, error) {
	defer s.lock()()
	m := s.find(address)
	if err := s.do(stepDial, m.member, "", func() error { return nil }); err != nil {
		return nil, transport.MemberError("connect", err)
	}
	return &transport.MemberConn{Calls: m, Vouchers: m}, nil
}

// newRows returns the rows of a new call.
func (s *service) newRows(n int) []exchange.Row {
	defer s.lock()()
	s.calls++

	rows := make([]exchange.Row, n)
	for i := range rows {
		index := s.asked % noRow
		s.asked++
		rows[i] = exchange.Row{Index: index, Request: s.value(index)}
		delete(s.paidRows, index)
		delete(s.unwanted, index)
	}
	return rows
}

// call asks about the scenario's number of rows, and checks their scores.
func (s *service) call() error {
	rows := s.newRows(s.rows)
	ctx, began := s.t.Context(), time.Now()
	defer s.change(func() { s.longest = max(s.longest, time.Since(began)) })
	stream := exchange.NewStream(s.cfg)
	defer stream.Close()

	for len(rows) > 0 {
		answer, err := stream.AskBlock(ctx, rows)
		if err != nil {
			return err
		}
		outcome, err := answer.Open(ctx)
		if err != nil {
			return err
		}

		s.deliver(rows, outcome)
		rows = rows[len(outcome.Replies):]
	}
	return nil
}

func (s *service) deliver(rows []exchange.Row, outcome *exchange.Outcome) {
	defer s.lock()()
	for i, got := range outcome.Replies {
		if want := score(s.value(rows[i].Index)); got != want || outcome.Signers != s.signers() {
			s.errorf("got the score %v with %d signatures, want %v", got, outcome.Signers, want)
		}
		s.answered++
		s.reported.Amount += outcome.Costs[i].Amount
		s.reported.Lost += outcome.Costs[i].Lost
	}
}

// load starts calls at an interval, and returns their errors.
func (s *service) load(calls int, interval time.Duration) []error {
	errs := make([]error, calls)
	var running sync.WaitGroup
	for i := range calls {
		running.Go(func() { errs[i] = s.call() })
		<-time.After(interval)
	}
	running.Wait()
	return slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

// mustLoad is load for calls that must all succeed.
func (s *service) mustLoad(calls int, interval time.Duration) {
	s.t.Helper()
	if errs := s.load(calls, interval); len(errs) > 0 {
		s.errorf("%d of %d calls have failed: %v", len(errs), calls, errs[0])
	}
}

// after changes the world after some time.
func (s *service) after(d time.Duration, apply func()) {
	time.AfterFunc(d, func() { s.change(apply) })
}

// answering returns a member that is computing an answer. s.mu must be held.
func (s *service) answering() *liveMember {
	for _, m := range s.live {
		for _, run := range m.runs {
			if !run.req.GetSignatureOnly() && time.Now().Before(run.endsAt) {
				return m
			}
		}
	}
	panic("no member is answering")
}

// onlySigner takes the share of a member away, and returns the member.
func (s *service) onlySigner() *liveMember {
	s.live[1].left[members.Answer] = 0
	return s.live[1]
}

func (s *service) count(kind step) int {
	defer s.lock()()
	differs := func(other step) bool { return other != kind }
	return len(slices.DeleteFunc(slices.Clone(s.steps), differs))
}

// A liveMember adds time, polls and lasting sessions to a member.
type liveMember struct {
	*member

	service *service
	// released makes it a member of an earlier release.
	released bool
	// thawAt is the end of a freeze, and delay the duration of a run.
	thawAt time.Time
	delay  time.Duration
	// With oneCore, runs wait for each other, and the last one ends at coreFreeAt.
	oneCore    bool
	coreFreeAt time.Time
	// sendTime is how long an answer occupies the member's link, which is busy until linkFreeAt.
	sendTime   time.Duration
	linkFreeAt time.Time
	// refusesPay and refusesRun, if not nil, are its responses after it has taken a voucher.
	refusesPay, refusesRun error

	runs map[string]*liveRun
	// questions and polls count the requests for runs with and without inputs.
	questions, polls int
}

type liveRun struct {
	req    *cerberusv1.RunRequest
	endsAt time.Time
}

// isRunning reports whether the member is computing an answer or a signature.
func (m *liveMember) isRunning() bool {
	for _, run := range m.runs {
		if time.Now().Before(run.endsAt) {
			return true
		}
	}
	return false
}

// kill stops the member for some time.
func (m *liveMember) kill(d time.Duration) {
	_ = stopFor(d)(m.world, m.member)
	clear(m.runs)
}

// sleepUntil releases the world until a time, and for any freeze after that.
func (m *liveMember) sleepUntil(ctx context.Context, at time.Time) error {
	for ctx.Err() == nil {
		d := max(time.Until(at), time.Until(m.thawAt))
		if d <= 0 {
			break
		}

		m.service.mu.Unlock()
		_ = ctxtime.Sleep(ctx, d)
		m.service.mu.Lock()
	}

	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return connect.NewError(connect.CodeDeadlineExceeded, ctx.Err())
	}
	return ctx.Err()
}

// awaitLeader reports whether there is a leader within some time. A dead member does not wait.
func (m *liveMember) awaitLeader(ctx context.Context, wait time.Duration) (bool, error) {
	election := time.Until(m.service.electedAt)
	if time.Now().Before(m.backAt) {
		election = 0
	}
	return election <= wait, m.sleepUntil(ctx, time.Now().Add(min(election, wait)))
}

func (m *liveMember) GetQuota(
	ctx context.Context, req *cerberusv1.GetQuotaRequest,
) (*cerberusv1.GetQuotaResponse, error) {
	defer m.service.lock()()
	if _, err := m.awaitLeader(ctx, time.Hour); err != nil {
		return nil, err
	}

	offer, err := m.member.GetQuota(ctx, req)
	offer.Online = !m.released
	return offer, cmp.Or(err, m.send(ctx, false))
}

// keep records a voucher, and returns an error unless the funds cover one more row.
func (m *liveMember) keep(v *cerberusv1.Voucher) error {
	if v == nil || v.GetAmount() == "0" {
		return nil
	}

	id, s := string(v.GetSession()), m.service
	m.vouchers[id] = max(m.vouchers[id], v.GetCount())
	if s.charged+s.price > s.funds {
		return refusal("too_few_units")
	}
	return nil
}

func (m *liveMember) Pay(
	ctx context.Context, req *cerberusv1.PayRequest,
) (*cerberusv1.PayResponse, error) {
	defer m.service.lock()()
	if err := cmp.Or(m.keep(req.GetVoucher()), m.refusesPay); err != nil {
		return nil, err
	}
	if elected, err := m.awaitLeader(ctx, time.Second); !elected || err != nil {
		return nil, cmp.Or(err, refusal(base.NotReady))
	}

	resp, err := m.member.Pay(ctx, req)
	if err == nil && req.GetLasting() {
		resp.CountMax = max(4, uint64(req.GetCountWanted()))
	}
	if s := m.sessions[string(resp.GetToken())]; s != nil {
		s.countMax = resp.GetCountMax()
	}
	return resp, err
}

func (m *liveMember) CloseSession(
	ctx context.Context, req *cerberusv1.CloseSessionRequest,
) (*cerberusv1.CloseSessionResponse, error) {
	defer m.service.lock()()
	if err := m.sleepUntil(ctx, time.Now()); err != nil {
		return nil, err
	}
	return m.member.CloseSession(ctx, req)
}

func (m *liveMember) Run(
	ctx context.Context, req *cerberusv1.RunRequest,
) (*cerberusv1.RunResponse, error) {
	defer m.service.lock()()
	pending := &cerberusv1.RunResponse{Pending: true}
	wait := time.Duration(req.GetWaitMs()) * time.Millisecond

	if err := cmp.Or(m.keep(req.GetVoucher()), m.refusesRun); err != nil {
		return nil, err
	}
	if elected, err := m.awaitLeader(ctx, wait); !elected || err != nil {
		return pending, err
	}

	id, run := m.findRun(req)
	if run == nil {
		return pending, nil
	}
	whole := proto.CloneOf(run.req)
	whole.Call = req.GetCall()
	whole.Part = req.GetPart()
	resp, err := m.member.Run(ctx, whole)
	if err != nil {
		return nil, err
	}
	resp.Left = m.left[members.Answer]

	remaining := time.Until(run.endsAt)
	err = m.sleepUntil(ctx, time.Now().Add(min(wait, remaining)))
	switch {
	case err != nil || m.runs[id] != run:
		return nil, cmp.Or(err, error(errReset))
	case remaining > wait:
		pending.Run = []byte(id)
		return pending, m.send(ctx, false)
	}
	return resp, m.send(ctx, len(resp.GetAnswer()) > 0)
}

// send lets a response wait for those before it on the link, and then sends any answer in parts.
func (m *liveMember) send(ctx context.Context, answer bool) error {
	const parts, partBytes = 10, 100_000
	if m.sendTime == 0 {
		return nil
	}

	if m.linkFreeAt.Before(time.Now()) {
		m.linkFreeAt = time.Now()
	}
	start := m.linkFreeAt
	if !answer {
		return m.sleepUntil(ctx, start)
	}

	m.linkFreeAt = start.Add(m.sendTime)
	for range parts {
		start = start.Add(m.sendTime / parts)
		if err := m.sleepUntil(ctx, start); err != nil {
			return err
		}
		transport.MonitorOf(ctx)(partBytes)
	}
	return nil
}

// findRun accepts the voucher of a request, and returns its run. That is nil for an unknown poll.
func (m *liveMember) findRun(req *cerberusv1.RunRequest) (string, *liveRun) {
	if id := string(req.GetRun()); id != "" {
		m.polls++
		return id, m.runs[id]
	}

	m.questions++
	if s := m.sessions[string(req.GetCall().GetSession())]; s != nil && !m.released {
		s.paid = max(s.paid, req.GetVoucher().GetCount())
		if s.paid > s.countMax {
			m.world.errorf("a voucher exceeds the limit of its session")
		}
	}

	id := fmt.Sprint(digestOf(req), req.GetSignatureOnly(), string(req.GetNonce()))
	if m.runs[id] == nil {
		if !m.oneCore || m.coreFreeAt.Before(time.Now()) {
			m.coreFreeAt = time.Now()
		}
		m.coreFreeAt = m.coreFreeAt.Add(m.delay)
		m.runs[id] = &liveRun{req: req, endsAt: m.coreFreeAt}
	}
	return id, m.runs[id]
}
