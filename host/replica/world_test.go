package replica_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/blobtest"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// errGone is what calling a node that does not answer returns.
var errGone = errors.New("connection refused")

// world is a cluster in memory: a log that everybody reads, and nodes that call each other.
type world struct {
	t     testing.TB
	nodes []*member

	mu     sync.Mutex
	blobs  map[abi.Digest]replica.Blob
	copies int
	// calls counts the calls between nodes by method.
	calls map[string]int
	// copying, if not nil, is called when a node is asked to copy a blob.
	copying func(d abi.Digest)
	// stopped is the log time at which nothing happens any more; 0 while something does.
	stopped int64
}

// fault is what a node does to those who read from it.
type fault int

const (
	none fault = iota
	gone
	silent    // never answers
	lying     // flips a bit
	truncated // gives fewer bytes
	halfway   // gone after two chunks
)

// member is a node of the world.
type member struct {
	world  *world
	key    *identity.Key
	region string
	disk   *blobtest.Disk
	// folder, if not empty, is a real one that is used instead of disk.
	folder string
	// bytesMax bounds the node's store; 0 is no bound.
	bytesMax int64
	config   func(*replica.Config)
	// running is whether the node looks after its copies.
	running bool
	halt    context.CancelFunc
	work    sync.WaitGroup

	local   *blob.Store
	journal *holdings.Journal
	store   *replica.Store

	// The rest is guarded by world.mu.
	dead  bool
	fault fault
	given int
	// cut are the nodes that cannot be reached from here.
	cut map[abi.Address]bool
}

// newWorld makes a cluster with a node for each region.
func newWorld(t testing.TB, copies int, regions ...string) *world {
	t.Helper()
	slowtest.Heavy(t)
	w := &world{
		t: t, copies: copies, blobs: make(map[abi.Digest]replica.Blob), calls: make(map[string]int),
	}
	for i, region := range regions {
		key, err := identity.GenerateKey(bytes.NewReader(bytes.Repeat([]byte{byte(i + 1), 3}, 400)))
		if err != nil {
			t.Fatal(err)
		}
		m := &member{
			world: w, key: key, region: region, disk: blobtest.New(), cut: make(map[abi.Address]bool),
		}
		w.nodes = append(w.nodes, m)
		m.start()
	}
	return w
}

// close stops every node; goroutines that are left fail the test.
func (w *world) close() {
	for _, m := range w.nodes {
		m.stop()
	}
}

func (m *member) address() abi.Address { return m.key.Address() }

func (m *member) start() {
	t := m.world.t
	t.Helper()
	dir, files := "/blobs", blob.FS(m.disk)
	if m.folder != "" {
		dir, files = m.folder, blob.Disk{}
	}
	var err error
	m.local, err = blob.Open(blob.Config{
		Dir: dir, FS: files, Now: time.Now, TotalBytesMax: m.bytesMax,
	})
	if err != nil {
		t.Fatal(err)
	}
	m.journal, err = holdings.Open(holdings.Config{Dir: dir, FS: files, Fail: m.local.Fail})
	if err != nil {
		t.Fatal(err)
	}
	cfg := replica.Config{
		Local: m.local, Journal: m.journal, Directory: view{m}, Peers: link{m}, Self: m.address(),
		Sign: func(d abi.Digest) attest.Signature { return attest.Signature(m.key.Sign(d)) },
		Now:  time.Now, Log: slog.New(slog.DiscardHandler), Dir: dir, FS: files,
	}
	if m.config != nil {
		m.config(&cfg)
	}
	store, err := replica.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	m.setStore(store)
	ctx, cancel := context.WithCancel(context.Background())
	if m.halt = cancel; m.running {
		m.work.Go(func() { m.store.Run(ctx) })
	}
}

// stop ends the node's process; what it wrote stays.
func (m *member) stop() {
	if m.store == nil {
		return
	}
	m.end()
	m.disk = m.disk.Kill()
}

func (m *member) end() {
	m.halt()
	m.work.Wait()
	m.store.Close()
	_ = m.journal.Close()
	m.setStore(nil)
}

// setStore takes the lock, because the other nodes read the store in [link.reach].
func (m *member) setStore(s *replica.Store) {
	m.world.mu.Lock()
	defer m.world.mu.Unlock()
	m.store = s
}

// crash ends the node's machine and starts it again.
func (m *member) crash(random *rand.Rand) {
	disk := m.disk.PowerLoss(random.IntN)
	m.end()
	m.disk = disk
	m.start()
}

func (m *member) restart() {
	m.stop()
	m.start()
}

// run has every node look after its copies.
func (w *world) run() {
	for _, m := range w.nodes {
		m.running = true
		m.restart()
	}
}

// holders returns whom the log counts on.
func (w *world) holders(d abi.Digest) []abi.Address {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.blobs[d].Holders)
}

// forget drops a blob from the log; nobody is told.
func (w *world) forget(d abi.Digest) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.blobs, d)
}

// path is where a node keeps a blob.
func path(d abi.Digest) string {
	hex := d.String()[len("sha256:"):]
	return "/blobs/blobs/" + hex[:2] + "/" + hex
}

// set changes how a node behaves.
func (m *member) set(f fault) {
	m.world.mu.Lock()
	defer m.world.mu.Unlock()
	m.fault, m.given = f, 0
	m.dead = f == gone || f == silent
}

// has reports whether a node's disk has the blob with the right bytes.
func (m *member) has(data []byte) bool {
	got, err := m.local.ReadAll(abi.SumDigest(data), blob.BytesMax)
	return err == nil && bytes.Equal(got, data)
}

func (m *member) noted(d abi.Digest) string {
	var text string
	stays, _ := m.journal.Stays(d)
	for _, s := range stays {
		text += s.Came.Why
		if s.Went.Why != "" {
			text += "-" + s.Went.Why
		}
		text += " "
	}
	return text
}

// view is the log as a node reads it.
type view struct{ m *member }

func (v view) Cluster() (replica.Cluster, error) {
	w := v.m.world
	w.mu.Lock()
	defer w.mu.Unlock()
	c := replica.Cluster{
		ID: "test", Copies: w.copies, LogMS: cmp.Or(w.stopped, time.Now().UnixMilli()),
	}
	for _, m := range w.nodes {
		c.Nodes = append(c.Nodes, replica.Node{Address: m.address(), Region: m.region, Alive: !m.dead})
	}
	return c, nil
}

func (v view) Blob(d abi.Digest) (replica.Blob, bool, error) {
	w := v.m.world
	w.mu.Lock()
	defer w.mu.Unlock()
	b, ok := w.blobs[d]
	b.Committed = ok
	return b, ok, nil
}

func (v view) Blobs(after abi.Digest, limit int) ([]replica.Blob, error) {
	w := v.m.world
	w.mu.Lock()
	defer w.mu.Unlock()
	list := slices.Collect(maps.Values(w.blobs))
	list = slices.DeleteFunc(list, func(b replica.Blob) bool {
		return bytes.Compare(b.Digest[:], after[:]) <= 0
	})
	slices.SortFunc(list, func(a, b replica.Blob) int {
		return bytes.Compare(a.Digest[:], b.Digest[:])
	})
	for i := range list {
		list[i].Committed = true
	}
	return list[:min(limit, len(list))], nil
}

func (v view) Unknown(ctx context.Context, digests []abi.Digest) ([]abi.Digest, error) {
	w := v.m.world
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(digests), func(d abi.Digest) bool {
		_, ok := w.blobs[d]
		return ok
	}), ctx.Err()
}

func (v view) Hold(ctx context.Context, digests []abi.Digest, held bool) error {
	if !slices.IsSortedFunc(digests, func(a, b abi.Digest) int { return bytes.Compare(a[:], b[:]) }) ||
		len(digests) > replica.HoldMax {
		return fmt.Errorf("%d digests, or not sorted", len(digests))
	}
	w := v.m.world
	w.mu.Lock()
	defer w.mu.Unlock()
	w.calls["Hold"]++
	for _, d := range digests {
		b, ok := w.blobs[d]
		if !ok {
			continue
		}
		self := v.m.address()
		b.Holders = slices.DeleteFunc(slices.Clone(b.Holders), func(a abi.Address) bool {
			return a == self
		})
		if held {
			b.Holders = append(b.Holders, self)
		}
		w.blobs[d] = b
	}
	return ctx.Err()
}

// link is the network as a node sees it.
type link struct{ m *member }

// reach returns the store of the other node, and the fault that it shows to the caller.
func (l link) reach(
	ctx context.Context, method string, to abi.Address,
) (*replica.Store, fault, error) {
	w := l.m.world
	w.mu.Lock()
	i := slices.IndexFunc(w.nodes, func(m *member) bool { return m.address() == to })
	if i < 0 || to == l.m.address() {
		w.mu.Unlock()
		return nil, none, fmt.Errorf("no other node %s", to)
	}
	m := w.nodes[i]
	w.calls[method]++
	store := m.store
	f, cut := m.fault, l.m.cut[to] || m.cut[l.m.address()] || store == nil
	if f == halfway {
		if m.given++; m.given > 2 {
			f = gone
		}
	}
	w.mu.Unlock()
	if f == silent {
		<-ctx.Done()
		return nil, f, ctx.Err()
	}
	if f == gone || cut {
		return nil, f, errGone
	}
	return store, f, nil
}

func (l link) ReadBlob(
	ctx context.Context, node abi.Address, d abi.Digest, offset int64, limit int,
) ([]byte, int64, error) {
	store, f, err := l.reach(ctx, "ReadBlob", node)
	if err != nil {
		return nil, 0, err
	}
	data, total, err := store.ServeRead(ctx, l.m.address(), d, offset, limit)
	switch {
	case err != nil:
	case f == lying:
		data[len(data)/2] ^= 4
	case f == truncated:
		data = data[:len(data)-1]
	}
	return data, total, err
}

func (l link) CopyBlob(ctx context.Context, node abi.Address, b replica.Blob) error {
	store, _, err := l.reach(ctx, "CopyBlob", node)
	if err != nil {
		return err
	}
	if l.m.world.copying != nil {
		l.m.world.copying(b.Digest)
	}
	return store.ServeCopy(ctx, l.m.address(), b)
}

func (l link) SignHolding(
	ctx context.Context, node abi.Address, d abi.Digest,
) ([]byte, attest.Signature, error) {
	store, f, err := l.reach(ctx, "SignHolding", node)
	if err != nil {
		return nil, attest.Signature{}, err
	}
	text, sig, err := store.ServeHolding(ctx, d)
	if f == lying && err == nil {
		text = bytes.Replace(text, []byte("state present"), []byte("state deleted"), 1)
	}
	return text, sig, err
}

// content makes bytes that differ from chunk to chunk.
func content(seed, n int) []byte {
	b := make([]byte, n)
	x := uint32(seed)*2654435761 | 1
	for i := range b {
		x ^= x << 13
		x ^= x >> 17
		x ^= x << 5
		b[i] = byte(x)
	}
	return b
}

// commit is the log's side of a publication.
func (w *world) commit(b replica.Blob) replica.Record {
	return func(_ context.Context, holders []abi.Address) error {
		w.mu.Lock()
		defer w.mu.Unlock()
		b.Holders = holders
		w.blobs[b.Digest] = b
		return nil
	}
}

// publish stores data on a node and has it committed.
func (m *member) publish(data []byte, regions ...string) ([]abi.Address, error) {
	d, err := m.store.Put(context.Background(), data, holdings.Upload)
	if err != nil {
		return nil, err
	}
	b := replica.Blob{Digest: d, Bytes: int64(len(data)), Regions: regions}
	err = m.store.Publish(context.Background(), b, m.world.commit(b))
	m.world.mu.Lock()
	defer m.world.mu.Unlock()
	return m.world.blobs[d].Holders, err
}

func (w *world) called(method string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.calls[method]
}
