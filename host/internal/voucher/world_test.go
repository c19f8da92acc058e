package voucher

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	unit = 1 << 32
	// price is that of a unit of work, and unitWork follows from a model of 30 and 70 bytes.
	price    = 1000
	unitWork = 6400
)

// world is a cluster of one node with a language Brain in slot 1, and the node's Book. It must be
// created in a synctest bubble.
type world struct {
	t                   *testing.T
	admin, node, client *identity.Key
	module              abi.Digest
	book                *Book
	// stop stops the Book and waits for it.
	stop func()

	mu    sync.Mutex
	state *state.State
	// faults are the results of the next proposals of the Book.
	faults []fault
	// readDelay is the duration of a read through the leader.
	readDelay time.Duration
}

type fault struct {
	err     error
	applied bool
}

func newKey(t *testing.T) *identity.Key {
	t.Helper()
	key, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// newWorld returns a world whose client has the price of 100 units of work.
func newWorld(t *testing.T, change func(*Config)) *world {
	t.Helper()
	w := &world{t: t, admin: newKey(t), node: newKey(t), client: newKey(t), state: state.New()}
	admin, node := address(w.admin), address(w.node)
	must(w, w.node, &raftlogv1.Bootstrap{
		ClusterId: "test", Admin: admin, Node: node, Policy: &raftlogv1.Policy{OpenClients: true},
	})
	must(w, w.admin, &raftlogv1.RaiseLevel{Level: state.Level})
	w.module = abi.Digest(w.blob(raftlogv1.BlobKind_BLOB_KIND_MODULE, 1))
	must(w, w.admin, &raftlogv1.RegisterModule{
		Name: "talk", ModuleDigest: w.module[:], ManifestDigest: w.module[:], Params: abi.ParamsMasked,
		Author: admin, ModelDigest: w.blob(raftlogv1.BlobKind_BLOB_KIND_MODEL, 30),
		ModelParts: [][]byte{w.blob(raftlogv1.BlobKind_BLOB_KIND_MODEL, 70)},
	})
	must(w, w.admin, &raftlogv1.ActivateModule{Brain: 1, ModuleDigest: w.module[:]})
	must(w, w.admin, &raftlogv1.SetNetwork{Terms: &raftlogv1.Terms{
		PaidOn: raftlogv1.PaidOn_PAID_ON_RESULT, MinerShare: 100, Transfers: true,
	}})
	w.setPrice(price)
	w.issue(w.client, 100*price)
	cfg := Config{
		Log: w, Self: w.node.Address(), Now: time.Now, Random: rand.Reader, Last: t.Context(),
		Messages: slog.New(slog.DiscardHandler), Ready: func() error { return nil }, Credit: 400 * price,
	}
	if change != nil {
		change(&cfg)
	}
	w.start(cfg)
	return w
}

// start gives the world a new Book.
func (w *world) start(cfg Config) {
	book := New(cfg)
	w.book = book
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	running.Go(func() { book.Run(ctx) })
	w.stop = func() {
		cancel()
		running.Wait()
	}
	w.t.Cleanup(w.stop)
}

func address(key *identity.Key) []byte {
	a := key.Address()
	return a[:]
}

func (w *world) blob(kind raftlogv1.BlobKind, size byte) []byte {
	d := abi.SumDigest([]byte{size})
	must(w, w.node, &raftlogv1.CommitBlob{
		Digest: d[:], SizeBytes: uint64(size), Kind: kind, Owner: address(w.node),
		Holders: [][]byte{address(w.node)},
	})
	return d[:]
}

func (w *world) setPrice(amount uint64) {
	must(w, w.admin, &raftlogv1.Act{What: &raftlogv1.Act_SetPrice{
		SetPrice: &raftlogv1.SetPrice{Brain: 1, Price: amount},
	}})
}

func (w *world) issue(to *identity.Key, amount uint64) {
	must(w, w.admin, &raftlogv1.IssueUnits{To: address(to), Amount: amount})
}

// must applies a signed command that is expected to succeed.
func must[B state.Body](w *world, key *identity.Key, body B) {
	w.t.Helper()
	nonce := make([]byte, state.NonceBytesMin)
	if _, act := any(body).(*raftlogv1.Act); act {
		nonce = make([]byte, state.NonceBytesMax)
	}
	_, _ = rand.Read(nonce)
	request := state.Request{
		Signer: key.Address(), Nonce: nonce,
		ExpiryMS: time.Now().Add(time.Hour).Truncate(time.Second).UnixMilli(),
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	cmd, err := state.NewCommand(request, body)
	if w.state.View().Level() > 0 {
		cmd, err = state.NewSignedCommand(request, "test", func(d abi.Digest) attest.Signature {
			return attest.Signature(key.Sign(d))
		}, body)
	}
	if err == nil {
		_, err = w.apply(cmd)
	}
	if err != nil {
		w.t.Fatalf("%T: %v", body, err)
	}
}

func (w *world) apply(cmd *raftlogv1.Command) (state.Response, error) {
	entry, err := state.EncodeCommand(cmd, time.Now().UnixMilli())
	if err != nil {
		return state.Response{}, err
	}
	resp, _ := w.state.Apply(w.state.Index()+1, entry)
	return resp, errors.Join(resp.Err(), w.state.Check())
}

func (w *world) Propose(_ context.Context, cmd *raftlogv1.Command) (state.Response, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.faults) == 0 {
		return w.apply(cmd)
	}
	f := w.faults[0]
	if w.faults = w.faults[1:]; f.applied {
		_, _ = w.apply(cmd)
	}
	return state.Response{}, f.err
}

func (w *world) fail(faults ...fault) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.faults = faults
}

func (w *world) ReadStale(fn func(*state.View) error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return fn(w.state.View())
}

func (w *world) Read(_ context.Context, fn func(*state.View) error) error {
	if w.readDelay > 0 {
		<-time.After(w.readDelay)
	}
	return w.ReadStale(fn)
}

// wantBooked checks the amounts of all receipts of calls.
func (w *world) wantBooked(amounts ...uint64) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	var got []uint64
	for _, e := range w.state.View().OpenReceipts() {
		if e.Kind == receipt.Calls {
			got = append(got, e.Amount)
		}
	}
	if !slices.Equal(got, amounts) {
		w.t.Errorf("the receipts have the amounts %v, want %v", got, amounts)
	}
}

// tab is a client's side of a session.
type tab struct {
	w       *world
	key     *identity.Key
	data    typed.Data
	voucher typed.Voucher
	// price and work are signed for each unit.
	price, work uint64
	// wanted and lasting are the fields of the PayRequest.
	wanted  uint32
	lasting bool

	token    []byte
	countMax uint64
}

func (w *world) tab(key *identity.Key) *tab {
	s := &tab{
		w: w, key: key, price: price, work: unitWork,
		data: typed.Data{
			Cluster: typed.ClusterOf("test"), From: key.Address(),
			Expires: uint64(time.Now().Add(55 * time.Minute).Unix()),
		},
		voucher: typed.Voucher{Payer: key.Address(), Node: w.node.Address(), Brain: 1, Subject: w.module},
	}
	_, _ = rand.Read(s.data.Nonce[:])
	return s
}

// open returns a session of the client with a voucher for count units.
func (w *world) open(count uint64) *tab {
	w.t.Helper()
	s := w.tab(w.client)
	w.want(s.pay(count), "")
	return s
}

func (s *tab) sign(count uint64) *cerberusv1.Voucher {
	v, data := s.voucher, s.data
	v.Count, v.Work, v.Amount = count, count*s.work, v.Amount+typed.Amount(count*s.price)
	data.What = &v
	signature := s.key.Sign(data.Digest())
	return &cerberusv1.Voucher{
		Session: data.Nonce[:], Payer: v.Payer[:], Brain: uint32(v.Brain), Subject: v.Subject[:],
		Count: count, Work: v.Work, Amount: v.Amount.String(), Expires: data.Expires,
		Signature: signature[:],
	}
}

func (s *tab) pay(count uint64) error {
	ctx, cancel := context.WithTimeout(s.w.t.Context(), 10*time.Second)
	defer cancel()
	resp, err := s.w.book.Pay(ctx, s.data.From, &cerberusv1.PayRequest{
		Token: s.token, Voucher: s.sign(count), CountWanted: s.wanted, Lasting: s.lasting,
	})
	if err == nil {
		s.token, s.countMax = resp.GetToken(), resp.GetCountMax()
	}
	return err
}

func (s *tab) spend(work uint64) error {
	_, err := s.w.book.Spend(s.w.t.Context(), s.token, work)
	return err
}

func (s *tab) close(await uint64) error {
	_, err := s.w.book.Close(s.w.t.Context(), s.data.From,
		&cerberusv1.CloseSessionRequest{Token: s.token, AwaitWork: await})
	return err
}

// want checks the reason of a refusal; "" expects no error.
func (w *world) want(err error, reason api.Reason) {
	w.t.Helper()
	if (reason == "") != (err == nil) ||
		(err != nil && !errors.Is(refusal(err), &api.Error{Reason: reason})) {
		w.t.Errorf("got %v, want %q", err, reason)
	}
}
