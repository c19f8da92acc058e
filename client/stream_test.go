package client_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

type sendFunc = func() (*http.Response, error)

// A buyer is a client with units and a quota, whose calls to members a test can watch and change.
type buyer struct {
	*client.Client

	brain *client.Brain
	terms publish.SealTerms
	store client.Store
	base  http.RoundTripper
	// refusals is the number of further vouchers for which members claim not to be ready.
	refusals atomic.Int32
	// killed makes every request fail.
	killed atomic.Bool

	mu sync.Mutex
	// calls counts the calls of each member, and shapes those with each number of rows and size.
	calls  map[abi.Address]int
	shapes map[string]int
	// keySets has the rows of each question, by its key set and its encryption of zero.
	keySets map[abi.Digest]map[abi.Digest]int
	// around, if set, makes each call in place of send.
	around func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error)
}

func (u *buyer) RoundTrip(r *http.Request) (*http.Response, error) {
	if u.killed.Load() {
		return nil, context.Canceled
	}
	if r.URL.Path == cerberusv1connect.VoucherServicePayProcedure && u.refusals.Add(-1) >= 0 {
		return refuseAll(api.NotReady)(r)
	}
	if r.URL.Path != runProcedure {
		return u.base.RoundTrip(r)
	}
	body, err := io.ReadAll(r.Body)
	req := new(cerberusv1.RunRequest)
	if err := errors.Join(err, proto.Unmarshal(body, req)); err != nil {
		return nil, err
	}
	u.mu.Lock()
	u.calls[abi.Address(req.GetCall().GetMember())]++
	u.shapes[fmt.Sprint(req.GetRows(), req.GetSignatureOnly(), len(body))]++
	var set abi.Digest
	copy(set[:], req.GetKeySet())
	if u.keySets[set] == nil {
		u.keySets[set] = map[abi.Digest]int{}
	}
	u.keySets[set][abi.SumDigest(req.GetZero())] = max(1, int(req.GetRows()))
	around := u.around
	u.mu.Unlock()
	send := func() (*http.Response, error) {
		out := r.Clone(r.Context())
		out.Body = io.NopCloser(bytes.NewReader(body))
		return u.base.RoundTrip(out)
	}
	if around == nil {
		return send()
	}
	return around(req, send)
}

// afterAnswer calls f once, when a member has sent the answer with that number. The client does not
// get that answer.
func (u *buyer) afterAnswer(number int32, f func(member abi.Address)) {
	var answers atomic.Int32
	u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		resp, err := send()
		if err != nil || req.GetSignatureOnly() || answers.Add(1) != number {
			return resp, err
		}
		f(abi.Address(req.GetCall().GetMember()))
		return nil, errors.Join(io.ErrUnexpectedEOF, resp.Body.Close())
	}
}

type streamRig struct {
	*memberRig

	slots abi.BrainID
}

// sell seals a new Brain with blocks of 64 rows to the first members, for a new buyer with 1,000
// units.
func (r *streamRig) sell(t *testing.T, members int, price string, quota uint64) *buyer {
	t.Helper()
	return r.sellBrain(t, blindtest.New(t, blindtest.WithBlock(t)), members, price, quota)
}

func (r *streamRig) sellBrain(
	t *testing.T, brain *blindtest.Brain, members int, price string, quota uint64,
) *buyer {
	t.Helper()
	u := &buyer{
		store: client.NewMemStore(), base: r.transport(), calls: map[abi.Address]int{},
		shapes: map[string]int{}, keySets: map[abi.Digest]map[abi.Digest]int{},
	}
	u.Client = r.userBy(client.Config{Store: u.store, Transport: u, RetryTimeout: 5 * time.Minute})
	r.slots++
	payer := u.Address()
	u.terms = publish.SealTerms{
		Name: fmt.Sprint("risk", r.slots), Members: r.members[:members], Brain: r.slots, Price: price,
		Allow: map[abi.Address]uint64{payer: quota},
	}
	_, err := publish.New(r.author).PublishSealedBrain(t.Context(), brain.Module, brain.Model, u.terms)
	if err == nil {
		_, err = admin.New(r.author).IssueUnits(t.Context(),
			&cerberusv1.IssueUnitsRequest{To: payer[:], Amount: "1000"})
	}
	if err == nil {
		u.brain, err = u.Open(t.Context(), u.terms.Name,
			client.OpenOptions{Payment: client.Payment{MaxPrice: price}})
	}
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// A tally checks the answers of a stream whose rows have the inputs of blockX.
type tally struct {
	rows, lost, controls int
	cost                 typed.Amount
}

func (y *tally) stream(t *testing.T, count int, x func(int) float64) client.Stream {
	t.Helper()
	first := y.rows
	return client.Stream{
		First: first, Count: count - first, Together: true,
		Rows: func(yield func(client.Row, error) bool) {
			for i := first; i < count; i++ {
				if !yield(client.Row{Line: i, Request: fmt.Appendf(nil, `{"x": %v}`, x(i))}, nil) {
					return
				}
			}
		},
		OnAnswers: func(answers []client.RowAnswer) error {
			for _, a := range answers {
				want, score := x(y.rows), math.NaN()
				if a.Result != nil {
					score, _ = a.Result.Answer.Get("score")
				}
				if refused := errors.Is(a.Err, client.ErrNoAnswer); a.Row.Line != y.rows ||
					refused != (want > 1) || !refused && !(math.Abs(score-math.Pi*want*want) < 0.01) {
					t.Errorf("row %d: got row %d with %v, %v", y.rows, a.Row.Line, score, a.Err)
				}
				price, _ := typed.ParseAmount(a.Cost.Price)
				y.rows, y.cost, y.lost = y.rows+1, y.cost+price, y.lost+a.Cost.Lost
				y.controls += a.Controls
			}
			return nil
		},
	}
}

// checkBooks waits until the buyer has paid exactly the given cost, which the rows must add up to.
func (r *streamRig) checkBooks(t *testing.T, u *buyer, reported typed.Amount, want string) {
	t.Helper()
	if reported.String() != want {
		t.Fatalf("the rows cost %s, want %s", reported, want)
	}
	left := (1000*typed.Amount(1e6) - reported).String()
	r.cluster.Await("a balance of "+left, func() bool {
		account, err := u.Account(t.Context(), u.Address())
		return err == nil && account.GetFree() == left
	})
}

func newStreamRig(t *testing.T) *streamRig {
	t.Helper()
	memory := func(o *host.Options) { o.Config.SealMemoryBytes = 1 << 30 }
	r := &streamRig{memberRig: startMembers(t, 4, 4, memory)}
	err := admin.New(r.author).SetNetwork(t.Context(), &cerberusv1.Terms{
		PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 25, OwnerShare: 75,
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestSlowMembers has members that take two seconds for a call, one call at a time. It logs the
// rates of two and of four.
func TestSlowMembers(t *testing.T) {
	slowtest.Only(t)
	r := newStreamRig(t)
	for _, members := range []int{2, 4} {
		u, y, turns := r.sell(t, members, "0.01", 1e6), new(tally), make(map[string]*sync.Mutex)
		for _, member := range r.members {
			turns[string(member[:])] = new(sync.Mutex)
		}
		u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
			turn := turns[string(req.GetCall().GetMember())]
			turn.Lock()
			defer turn.Unlock()
			time.Sleep(2 * time.Second) //nolint:forbidigo // The member is slow.
			return send()
		}
		blocks, began := 20*members, time.Now()
		table := y.stream(t, blocks*64, blockX)
		table.Count = 1e6
		if err := u.brain.AskStream(t.Context(), table); err != nil {
			t.Fatal(err)
		}
		t.Logf("%d members: %.1f rows a second, calls %v", members,
			float64(y.rows)/time.Since(began).Seconds(), slices.Collect(maps.Values(u.calls)))
		for _, member := range r.members[:members] {
			if share := 100 * u.calls[member] / (2 * blocks); members == 4 && (share < 15 || share > 35) {
				t.Errorf("a member got %d %% of the calls", share)
			}
		}
	}
}

func TestStream(t *testing.T) {
	slowtest.Heavy(t)
	r := newStreamRig(t)
	t.Run("spreads over the members", r.spreads)
	t.Run("clients spread", r.clientsSpread)
	t.Run("calls do not wait for the caller", r.callsDoNotWait)
	t.Run("shares the credit", r.sharesCredit)
	t.Run("resumes", r.resumes)
	t.Run("follows a release", r.followsRelease)
	t.Run("resumes under a kept name", r.resumesUnderKeptName)
	t.Run("resumes with a new store", r.resumesWithNewStore)
	t.Run("cleans up after a kill", r.cleansUpAfterKill)
	t.Run("fetches above the limit", r.fetchesAboveLimit)
	t.Run("refuses misuse", r.refusesMisuse)
	t.Run("renews keys", r.renewsKeys)
	t.Run("prepares keys ahead", r.preparesAhead)
	t.Run("resumes an old journal", r.resumesOldJournal)
	t.Run("refuses a second answer", r.refusesSecondAnswer)
	t.Run("shuffles", r.shuffles)
	t.Run("quota shrinks", r.quotaShrinks)
	t.Run("checks controls", r.checksControls)
	t.Run("keeps its controls", r.keepsControls)
	t.Run("long blocks", r.longBlocks)
	t.Run("edited rows", r.editedRows)
	t.Run("outlasts a crash", r.outlastsCrash)
}

// TestStreamFaults repeats on a cluster the scenarios that the simulation of package exchange
// covers, and so checks its members against real ones.
func TestStreamFaults(t *testing.T) {
	slowtest.Only(t)
	r := newStreamRig(t)
	t.Run("quota ends at one row", r.quotaEnds)
	t.Run("outlasts a new seal", r.outlastsNewSeal)
	t.Run("waiting signs one voucher", r.waitingSignsOnce)
	t.Run("gives up a member", r.givesUp)
	t.Run("waits for a lone member", r.waitsForLoneMember)
	t.Run("a row outlasts a sale", r.rowOutlastsSale)
	t.Run("behind a proxy", r.behindProxy)
	t.Run("a session avoids failures", r.sessionAvoidsFailures)
	t.Run("reports other losses", r.reportsOtherLosses)
	t.Run("outlasts a revocation", r.outlastsRevocation)
	t.Run("a proxy fails after the count", r.proxyFailsAfterCount)
}

func (r *streamRig) spreads(t *testing.T) {
	u, y := r.sell(t, 4, "0.01", 1e6), new(tally)
	err := u.brain.AskStream(t.Context(), y.stream(t, 64, blockX))
	if err != nil || len(u.calls) != 2 {
		t.Fatalf("one block went to %d members; %v", len(u.calls), err)
	}
	clear(u.calls)
	table := y.stream(t, 25*64, blockX)
	table.Count = 1e6 // That many rows repay the keys at all members.
	if err := u.brain.AskStream(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	for _, member := range r.members { // A slow member gets fewer, so the bound is wide.
		if u.calls[member] < 2 {
			t.Errorf("of 48 calls, the members got %v", u.calls)
		}
	}
	r.checkBooks(t, u, y.cost, "16")
}

// clientsSpread fails by chance if 24 clients all rank the same member among the last two.
func (r *streamRig) clientsSpread(t *testing.T) {
	s, err := r.author.Seal(t.Context(), r.sell(t, 4, "0.01", 1).terms.Name, client.SealOptions{})
	if err != nil {
		t.Fatal(err)
	}
	used := make(map[abi.Address]bool)
	for range 24 {
		for _, member := range r.user().RankMembers(s)[:2] {
			used[member] = true
		}
	}
	if len(used) != 4 {
		t.Errorf("24 clients prefer only %d members", len(used))
	}
}

// callsDoNotWait has a caller that takes no answer until the last call was made. The calls are the
// same whether the Brain answers or refuses the rows.
func (r *streamRig) callsDoNotWait(t *testing.T) {
	const blocks = 16 // more than the window and the backlog of decoding
	u := r.sell(t, 2, "0.01", 1e6)
	var first map[string]int
	for _, x := range []func(int) float64{blockX, func(int) float64 { return 2 }} {
		var calls atomic.Int32
		sent, y := make(chan struct{}), new(tally)
		u.around = func(_ *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
			if calls.Add(1) == 2*blocks {
				close(sent)
			}
			return send()
		}
		table := y.stream(t, blocks*64, x)
		check := table.OnAnswers
		table.OnAnswers = func(answers []client.RowAnswer) error {
			select {
			case <-sent:
				return check(answers)
			case <-time.After(3 * time.Minute):
				return fmt.Errorf("only %d calls were made", calls.Load())
			}
		}
		if err := u.brain.AskStream(t.Context(), table); err != nil || y.rows != blocks*64 {
			t.Fatalf("%d rows, %v", y.rows, err)
		}
		if first == nil {
			first, u.shapes = u.shapes, map[string]int{}
		}
	}
	if !maps.Equal(first, u.shapes) {
		t.Errorf("the calls differ:\n%v\n%v", first, u.shapes)
	}
}

func (r *streamRig) quotaEnds(t *testing.T) {
	u, y := r.sell(t, 4, "0.01", 1000), new(tally)
	err := u.brain.AskStream(t.Context(), y.stream(t, 1200, blockX))
	if y.rows != 1000 || !errors.Is(err, client.ErrNotAsked) ||
		!strings.Contains(err.Error(), "quota") {
		t.Errorf("%d rows were answered; %v", y.rows, err)
	}
	r.checkBooks(t, u, y.cost, "10")
}

// sharesCredit runs three tables at a price at which one block takes a member's whole credit. The
// budget has no room for a voucher that is signed twice.
func (r *streamRig) sharesCredit(t *testing.T) {
	u := r.sell(t, 2, "0.25", 1e6)
	b, err := u.brain.Paying(client.Payment{MaxPrice: "0.25", MaxTotal: "120"})
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	var tallies [3]tally
	for i := range tallies {
		wg.Go(func() {
			if err := b.AskStream(t.Context(), tallies[i].stream(t, 160, blockX)); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	r.checkBooks(t, u, tallies[0].cost+tallies[1].cost+tallies[2].cost, "120")
}

// resumes loses an answer that was counted, and those that the caller could not write. The quota
// covers each row once, and the author changes the seal in between.
func (r *streamRig) resumes(t *testing.T) {
	const rows = 10 * 64
	u, y := r.sell(t, 2, "0.01", rows), new(tally)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	u.afterAnswer(3, func(abi.Address) { cancel() })
	table := y.stream(t, rows, blockX)
	table.Journal = "run"
	if err := u.brain.AskStream(ctx, table); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	u.around = nil
	if _, err := publish.New(r.author).SetSeal(t.Context(), u.terms.Name, u.terms); err != nil {
		t.Fatal(err)
	}
	full := errors.New("the disk is full")
	table = y.stream(t, rows, blockX)
	table.Journal, table.OnAnswers = "run", func([]client.RowAnswer) error { return full }
	if err := u.brain.AskStream(t.Context(), table); !errors.Is(err, full) {
		t.Fatal(err)
	}
	table = y.stream(t, rows, blockX)
	table.Journal = "run"
	if err := u.brain.AskStream(t.Context(), table); err != nil || y.rows != rows {
		t.Fatalf("%d rows, %v", y.rows, err)
	}
	if left, err := u.store.List("tables"); len(left) != 0 || err != nil {
		t.Errorf("the journal still has %v; %v", left, err)
	}
	r.checkBooks(t, u, y.cost, "6.4")
}

func (r *streamRig) outlastsNewSeal(t *testing.T) {
	u, y := r.sell(t, 2, "0.01", 10*64), new(tally)
	u.afterAnswer(3, func(abi.Address) {
		if _, err := publish.New(r.author).SetSeal(t.Context(), u.terms.Name, u.terms); err != nil {
			t.Error(err)
		}
	})
	if err := u.brain.AskStream(t.Context(), y.stream(t, 10*64, blockX)); err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "6.4")
}

func (r *streamRig) waitingSignsOnce(t *testing.T) {
	u, y := r.sell(t, 2, "0.01", 1e6), new(tally)
	b, err := u.brain.Paying(client.Payment{MaxPrice: "0.01", MaxTotal: "1.28"}) // one for each member
	if err == nil {
		u.refusals.Store(12)
		err = b.AskStream(t.Context(), y.stream(t, 64, blockX))
	}
	if err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "0.64")
}

// givesUp has one of three members count a block, and then cut every call. Its payment is in the
// cost.
func (r *streamRig) givesUp(t *testing.T) {
	u, y := r.sell(t, 3, "0.01", 1e6), new(tally)
	hasty := r.userBy(client.Config{Store: u.store, Transport: u, RetryTimeout: time.Second})
	b, err := hasty.Open(t.Context(), u.terms.Name,
		client.OpenOptions{Payment: client.Payment{MaxPrice: "0.01"}})
	if err != nil {
		t.Fatal(err)
	}
	var first []byte
	u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		member := req.GetCall().GetMember()
		if first != nil && !bytes.Equal(member, first) {
			return send()
		}
		if first == nil {
			if resp, err := send(); err != nil || resp.Body.Close() != nil {
				t.Error(err)
			}
		}
		first = member
		return nil, io.ErrUnexpectedEOF
	}
	if err := b.AskStream(t.Context(), y.stream(t, 64, blockX)); err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "1.28")
}

// waitsForLoneMember has the only member count a block, and then close its port on this machine for
// a few calls.
func (r *streamRig) waitsForLoneMember(t *testing.T) {
	u, y, calls := r.sell(t, 1, "0.01", 1e6), new(tally), 0
	u.around = func(_ *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		switch calls++; {
		case calls == 1:
			if resp, err := send(); err != nil || resp.Body.Close() != nil {
				t.Error(err)
			}
			return nil, io.ErrUnexpectedEOF
		case calls <= 5:
			local := &net.TCPAddr{IP: net.IPv6loopback}
			return nil, &net.OpError{Op: "dial", Addr: local, Err: errors.New("connection refused")}
		}
		return send()
	}
	table := y.stream(t, 64, blockX)
	table.Journal = "lone"
	if err := u.brain.AskStream(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "0.64")
}

// outlastsCrash kills one of two members after it has counted a block, before it has redeemed the
// voucher.
func (r *streamRig) outlastsCrash(t *testing.T) {
	const rows = 12 * 64
	u, y := r.sell(t, 2, "0.01", rows), new(tally)
	counted, killed, done := make(chan abi.Address), make(chan struct{}), make(chan error)
	u.afterAnswer(3, func(member abi.Address) {
		counted <- member
		<-killed
	})
	go func() { done <- u.brain.AskStream(t.Context(), y.stream(t, rows, blockX)) }()
	member := <-counted
	i := r.cluster.Index(member[:])
	r.cluster.Kill(i)
	close(killed)
	r.cluster.Restart(i, nil)
	if err := <-done; err != nil || y.rows != rows {
		t.Fatalf("%d rows, %v", y.rows, err)
	}
	r.checkBooks(t, u, y.cost, "7.68")
}
