package member

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// world is a cluster whose log lists whatever a test wants, and which remembers no nonces. It
// implements Cluster and Sessions.
type world struct {
	t       testing.TB
	author  *identity.Key
	key     *list.SecretKey
	members []*Member
	nowMS   atomic.Int64
	// reads counts the envelopes that members have read.
	reads atomic.Int32
	log   bytes.Buffer

	mu        sync.Mutex
	serial    uint64
	listings  map[string]Listing
	envelopes map[abi.Digest][]byte
	sessions  map[string]voucher.Session
	// spent is the work that was charged to sessions. Deduct fails beyond covered.
	spent, covered uint64
	// held counts the calls in progress, and restored has the arguments of Restore.
	held     atomic.Int32
	restored [][]byte
}

func newKey(tb testing.TB) *identity.Key {
	tb.Helper()
	key, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		tb.Fatal(err)
	}
	return key
}

// newWorld returns a world with members that serve the seals of its author and of the others.
func newWorld(tb testing.TB, members int, others ...abi.Address) *world {
	tb.Helper()
	w := &world{
		t: tb, author: newKey(tb), key: list.NewSecretKey(), listings: map[string]Listing{},
		envelopes: map[abi.Digest][]byte{}, sessions: map[string]voucher.Session{},
	}
	w.nowMS.Store(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())
	log := slog.New(slog.NewTextHandler(&w.log, nil))
	for range members {
		w.members = append(w.members, w.open(Config{
			Dir: tb.TempDir(), Authors: append(others, w.author.Address()), Key: newKey(tb), Cluster: w,
			Sessions: w, Now: w.now, Log: log, Serving: tb.Context(), MemoryBytes: 1 << 20,
			CheckReplay: func(api.Caller) error { return nil },
		}))
	}
	return w
}

func (w *world) open(cfg Config) *Member {
	w.t.Helper()
	m, err := Open(cfg)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() {
		if err := m.Close(); err != nil {
			w.t.Error(err)
		}
	})
	return m
}

// kill returns the member that starts from m's file as it is now, without m having been closed.
func (w *world) kill(m *Member) *Member {
	w.t.Helper()
	cfg := m.cfg
	cfg.Dir = w.t.TempDir()
	data, err := os.ReadFile(filepath.Join(m.cfg.Dir, storeFile))
	if err == nil {
		err = os.WriteFile(filepath.Join(cfg.Dir, storeFile), data, 0o600)
	}
	if err != nil {
		w.t.Fatal(err)
	}
	return w.open(cfg)
}

func (w *world) now() time.Time       { return time.UnixMilli(w.nowMS.Load()) }
func (w *world) wait(d time.Duration) { w.nowMS.Add(d.Milliseconds()) }

func (*world) ID() string { return "c1" }

func (w *world) Find(_ context.Context, _ api.Caller, name string) (Listing, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.listings[name], nil
}

func (w *world) Records() (records [][]byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, listing := range w.listings {
		records = append(records, listing.Record)
	}
	return records
}

func (w *world) Envelope(_ context.Context, digest abi.Digest, _ int64) ([]byte, error) {
	w.reads.Add(1)
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.envelopes[digest], nil
}

func (w *world) Lookup(token []byte) (voucher.Session, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	s, ok := w.sessions[string(token)]
	if !ok {
		return s, api.Refuse(api.UnknownSession, "", "no such session")
	}
	return s, nil
}

func (w *world) Deduct(token []byte, work uint64) (func(served bool), error) {
	if _, err := w.Lookup(token); err != nil {
		return nil, err
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if w.spent+work > w.covered {
		return nil, api.Refuse(api.SessionSpent, "", "not covered")
	}
	w.spent += work

	return func(served bool) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if !served {
			w.spent -= work
		}
	}, nil
}

func (w *world) Hold([]byte) func() {
	w.held.Add(1)
	return func() { w.held.Add(-1) }
}

func (w *world) Raise(_ abi.Address, token []byte, v *cerberusv1.Voucher) error {
	if _, err := w.Lookup(token); err != nil {
		return err
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.covered = max(w.covered, v.GetCount()*order.Unit)
	return nil
}

func (w *world) Restore(redemption []byte) { w.restored = append(w.restored, redemption) }

func (*world) CountMax(uint64) uint64 { return 16 }

// Redemption names the session and the work of all sessions so far.
func (w *world) Redemption(id [32]byte) []byte {
	w.mu.Lock()
	defer w.mu.Unlock()
	token := bytes.TrimRight(id[:], "\x00")
	if _, open := w.sessions[string(token)]; !open {
		return nil
	}
	return fmt.Appendf(nil, "%s %d", token, w.spent/order.Unit)
}

// Redeem finds every voucher expired.
func (*world) Redeem(context.Context, []byte) (uint64, error) { return 0, voucher.ErrExpired }

func (*world) Settled() bool { return true }

// publish lists a seal of the world's list key with the next serial. change may adjust it first.
func (w *world) publish(
	name string, quotas seal.Quotas, change ...func(*seal.Record, *seal.Contents),
) *seal.Signed {
	w.t.Helper()
	w.serial++
	r := seal.Record{
		Cluster: w.ID(), Name: name, Kind: seal.List, Author: w.author.Address(), Serial: w.serial,
		Date: w.now(), LastDay: w.now().AddDate(0, 0, 40), Subject: abi.Digest{1},
	}
	var to []seal.Recipient
	for _, m := range w.members {
		r.Members = append(r.Members, m.cfg.Key.Address())
		to = append(to, m.store.key.Recipient(w.ID(), m.cfg.Key))
	}
	contents := seal.Contents{Secret: w.key.Bytes(), Quotas: quotas}
	for _, change := range change {
		change(&r, &contents)
	}
	s, envelope, err := seal.Seal(r, contents, to, w.author)
	if err != nil {
		w.t.Fatal(err)
	}
	w.envelopes[s.Envelope] = envelope
	return w.list(s)
}

func (w *world) list(s *seal.Signed) *seal.Signed {
	w.listings[s.Name] = Listing{Record: s.Text()}
	return s
}

// caller returns the signature of a call that an account makes now.
func (w *world) caller(account abi.Address) api.Caller {
	return api.Caller{Address: account, ExpiryMS: w.now().Add(5 * time.Minute).UnixMilli()}
}

// as returns the context of a call that an account has signed.
func (w *world) as(ctx context.Context, account abi.Address) context.Context {
	return api.WithCaller(ctx, w.caller(account))
}

func callOf(m *Member, s *seal.Signed) *cerberusv1.SealCall {
	digest, member := s.Digest(), m.cfg.Key.Address()
	return &cerberusv1.SealCall{Name: s.Name, SealDigest: digest[:], Member: member[:]}
}

// request returns a call with freshly blinded keys.
func (w *world) request(m *Member, s *seal.Signed, keys int) *cerberusv1.EvaluateRequest {
	w.t.Helper()
	names := make([][]byte, keys)
	for i := range names {
		names[i] = []byte("acme")
	}
	r, err := list.Blind(w.key.Public(), names)
	if err != nil {
		w.t.Fatal(err)
	}
	return &cerberusv1.EvaluateRequest{Call: callOf(m, s), Elements: r.Blinded()}
}

// send makes a call, and returns the reason of its refusal or "".
func (w *world) send(m *Member, caller api.Caller, req *cerberusv1.EvaluateRequest) api.Reason {
	resp, err := m.Evaluate(api.WithCaller(w.t.Context(), caller), req)
	if (err == nil) != (len(resp.GetElements()) > 0) {
		w.t.Errorf("%d bytes were evaluated, and the error is %v", len(resp.GetElements()), err)
	}
	return reasonOf(err)
}

// ask makes a new call, which must be refused with the given reason, or served if that is "".
func (w *world) ask(m *Member, s *seal.Signed, account abi.Address, keys int, want api.Reason) {
	w.t.Helper()
	w.expect(m, w.caller(account), w.request(m, s, keys), want)
}

func (w *world) expect(
	m *Member, caller api.Caller, req *cerberusv1.EvaluateRequest, want api.Reason,
) {
	w.t.Helper()
	if got := w.send(m, caller, req); got != want {
		w.t.Errorf("the call ends with %q, want %q", got, want)
	}
}

// expectLeft checks the questions that an account has left at a member.
func (w *world) expectLeft(m *Member, s *seal.Signed, account abi.Address, want uint64) {
	w.t.Helper()
	resp, err := m.GetQuota(w.as(w.t.Context(), account),
		&cerberusv1.GetQuotaRequest{Call: callOf(m, s)})
	if err != nil || resp.GetQuestionsLeft() != want {
		w.t.Errorf("%d questions are left, want %d; error %v", resp.GetQuestionsLeft(), want, err)
	}
}

// use admits and counts one question as the handler of a sealed Brain does.
func (w *world) use(m *Member, call *cerberusv1.SealCall, u use, digest abi.Digest) api.Reason {
	a, err := m.admit(w.t.Context(), question{
		caller: w.caller(alice()), call: call, kind: seal.List, use: u, count: 1, digest: digest,
	})
	if err != nil {
		return reasonOf(err)
	}
	defer a.release()
	return reasonOf(a.count(w.t.Context()))
}

func reasonOf(err error) api.Reason {
	if e, ok := errors.AsType[*api.Error](err); ok {
		return e.Reason
	}
	if err != nil {
		return api.Reason(err.Error())
	}
	return ""
}

func alice() abi.Address { return abi.Address{0xa} }

// allow returns quotas with n questions for alice.
func allow(n uint64) seal.Quotas {
	return seal.Quotas{Accounts: map[abi.Address]uint64{alice(): n}}
}
