package exchange_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A scenario is a table and a seal. Only rows, members and protocols are required.
type scenario struct {
	rows, members int
	protocols     []exchange.Protocol
	// serve is the members' side of the protocols. It defaults to [servePlaintext].
	serve func(*cerberusv1.RunRequest) (answer []byte, rows []int)

	// quota is each member's share, and credit the most questions of a session.
	quota, credit uint64
	// session sends the table through a prepared session, without a journal.
	session           bool
	oneNode, controls bool
	// required is the number of members of which the buyer requires one to sign.
	required int
	// failover is set for a [service].
	failover bool
	// job names the journal, which lies in the buyer's store unless a [storage] has journalDir.
	job, journalDir string
	// shift changes the values of all rows, and thus their scores.
	shift byte
}

// A schedule returns the fault, or nil, for the step with a number.
type schedule func(number int, s step) *fault

// A world is one simulated table, with its members, its buyer's disk and its faults. It runs on one
// goroutine under the clock of synctest, so a scenario and a schedule determine all that happens.
type world struct {
	scenario

	t        *testing.T
	schedule schedule
	// steps has the steps so far, and trace their details and faults.
	steps []step
	trace []string

	record *seal.Signed
	price  typed.Amount
	nodes  []*member
	liar   *member

	// These belong to the buyer's current process.
	link  *retry.Link
	terms members.Terms
	kill  context.CancelFunc
	dead  bool

	// These survive it. pause is the time until the next process.
	store     base.MemStore
	invalid   map[int]bool
	delivered int
	processes int
	pause     time.Duration

	books
}

// books has the facts that the invariants compare.
type books struct {
	// blocks describes the counted answers, and charged is their price.
	blocks  []string
	charged typed.Amount
	// paidRows has the rows that were charged, repaid counts their further charges, and warned the
	// rows that warnings have announced.
	paidRows       map[int]bool
	repaid, warned int
	// unwanted has the rows that had been withdrawn when the latest voucher of their call was signed.
	unwanted map[int]bool
	// reported sums the costs of the delivered rows.
	reported members.Cost
	// signatures has the members that have signed each answer to each question.
	signatures map[[2]abi.Digest]map[int]bool
}

func newWorld(t *testing.T, s scenario, faults schedule) *world {
	s.quota = cmp.Or(s.quota, 1000)
	s.credit = cmp.Or(s.credit, 100)
	if s.serve == nil {
		s.serve = servePlaintext
	}

	w := &world{scenario: s, t: t, schedule: faults, price: 100_000, invalid: make(map[int]bool)}
	w.paidRows = make(map[int]bool)
	w.unwanted = make(map[int]bool)
	w.signatures = make(map[[2]abi.Digest]map[int]bool)

	var list []abi.Address
	for range s.members {
		list = append(list, w.addNode().address)
	}
	w.record = newRecord("risk", 1, list)
	return w
}

func (w *world) addNode() *member {
	number := len(w.nodes)
	m := &member{
		world: w, number: number, nonce: byte(50 * number), address: keyOf(number).Address(),
		left: [members.Uses]uint64{w.quota, 1000}, vouchers: make(map[string]uint64),
		sessions: make(map[string]*session), counted: make(map[countedCall]typed.Amount),
	}
	w.nodes = append(w.nodes, m)
	return m
}

func (w *world) publish(list []abi.Address) {
	w.record = newRecord(w.record.Name, w.record.Serial+1, list)
}

// signers returns the number of signatures that an answer needs.
func (w *world) signers() int {
	if w.oneNode {
		return 1
	}
	return min(2, w.members)
}

func (w *world) limitsOf(req *cerberusv1.RunRequest) exchange.Limits {
	for _, p := range w.protocols {
		if limits := p.Limits(); limits.Name == req.GetInputs()[0].GetName() {
			return limits
		}
	}
	return exchange.Limits{}
}

func (w *world) errorf(format string, args ...any) {
	w.t.Helper()
	if !w.t.Failed() {
		w.t.Errorf("%s, after these steps:\n%s", fmt.Sprintf(format, args...), strings.Join(w.trace, "\n"))
	}
}

// do performs one step of the client, at a member unless m is nil, and injects its fault.
func (w *world) do(s step, m *member, detail any, effect func() error) error {
	switch {
	case w.dead:
		return context.Canceled
	case m != nil && time.Now().Before(m.backAt):
		return errNoConnection
	case len(w.steps) > 5000 && !w.failover:
		w.errorf("the client is in a loop")
		return crash(w, nil)
	}

	f := cmp.Or(w.schedule(len(w.steps), s), new(fault))
	place := "client"
	if m != nil {
		place = fmt.Sprint("member ", m.number)
	}
	w.steps = append(w.steps, s)
	w.trace = append(w.trace, fmt.Sprintf("%s %s: %s %v %s", time.Now().Format("15:04:05.000"), place,
		s, detail, strings.ToUpper(f.name)))

	if f.before != nil {
		if err := f.before(w, m); err != nil {
			return err
		}
	}
	err := effect()
	if f.after != nil {
		err = cmp.Or(f.after(w, m), err)
	}
	return err
}

// noteCharge checks that no row is paid for twice without a warning. The warning must come first,
// unless an edit has hidden the row's journal entry until the row is delivered.
func (w *world) noteCharge(req *cerberusv1.RunRequest, rows []int, amount typed.Amount) {
	w.blocks = append(w.blocks, fmt.Sprint(req.GetInputs()[0].GetName(), questionsOf(req)))
	w.charged += amount
	w.checkChargeable()

	for _, row := range rows {
		if w.unwanted[row] {
			w.errorf("row %d was paid for after its withdrawal", row)
		}
		if w.paidRows[row] {
			w.repaid++
		}
		w.paidRows[row] = true
	}
	if len(w.invalid) == 0 {
		w.checkWarnings()
	}
}

func (w *world) checkWarnings() {
	if w.repaid > w.warned {
		w.errorf("%d rows were paid for again, with warnings for %d", w.repaid, w.warned)
	}
}

func (w *world) noteEvent(e base.Event) {
	if e.Phase != phases.PayAgain || w.dead {
		return
	}

	rows := 1
	_, _ = fmt.Sscanf(e.Detail, "%d rows", &rows)
	w.warned += rows
	w.trace = append(w.trace, "warning: "+e.Detail)
}

// checkCost checks that the reported cost covers the members' counts, and exceeds them only by
// reported losses.
func (w *world) checkCost() {
	got := w.reported
	if got.Amount < w.charged || got.Amount > w.charged && got.Lost == 0 {
		w.errorf("the members have charged %s, but the rows cost %s with %d lost", w.charged, got.Amount,
			got.Lost)
	}
}

func (w *world) noteSignature(m *member, question abi.Digest, answer []byte) {
	key := [2]abi.Digest{question, abi.SumDigest(answer)}
	if w.signatures[key] == nil {
		w.signatures[key] = make(map[int]bool)
	}
	w.signatures[key][m.number] = true
}

// watch wraps a protocol, so that its queries have an upload, and are checked when they are opened.
func (w *world) watch(p exchange.Protocol) exchange.Protocol {
	if bulk, ok := p.(exchange.BulkProtocol); ok {
		return watchedBulk{bulk, w}
	}
	return watched{p, w}
}

type watched struct {
	exchange.Protocol

	world *world
}

func (p watched) Prepare(ctx context.Context, b *exchange.Block) (exchange.Query, error) {
	q, err := p.Protocol.Prepare(ctx, b)
	return &watchedQuery{Query: q, world: p.world}, err
}

type watchedBulk struct {
	exchange.BulkProtocol

	world *world
}

func (p watchedBulk) Prepare(ctx context.Context, b *exchange.Block) (exchange.Query, error) {
	return watched{p.BulkProtocol, p.world}.Prepare(ctx, b)
}

type watchedQuery struct {
	exchange.Query

	world    *world
	releases int
	question abi.Digest
}

func (q *watchedQuery) Statement(record, answer abi.Digest) abi.Digest {
	q.question = digestOf(q.Request())
	return statementOf(record, q.question, answer)
}

func (q *watchedQuery) Upload(ctx context.Context, upload exchange.UploadFunc) error {
	return upload(func(cerberusv1connect.BlobServiceClient) error { return q.Restore(ctx) })
}

func (q *watchedQuery) Restore(context.Context) error {
	return base.WrapRPC("upload", q.world.do(stepUpload, nil, "", func() error { return nil }))
}

func (q *watchedQuery) Release(ctx context.Context) {
	q.releases++
	q.Query.Release(ctx)
}

// Open checks that nothing is opened without its signatures, or before its last call.
func (q *watchedQuery) Open(ctx context.Context, answer exchange.SignedAnswer) ([]any, error) {
	w := q.world
	signers := len(w.signatures[[2]abi.Digest{q.question, abi.SumDigest(answer.Bytes())}])
	if signers < w.signers() || q.releases != 1 {
		w.errorf("an answer was opened with %d signatures, after %d releases", signers, q.releases)
	}
	w.checkSigners(q.question, answer.Bytes())
	return q.Query.Open(ctx, answer)
}
