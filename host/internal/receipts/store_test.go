package receipts_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"math"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/receipts"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const startMS = 1_800_000_000_000

// world is a cluster of three voters whose log is one state, and blobs that all of them have.
type world struct {
	t     *testing.T
	state *state.State
	keys  []*identity.Key
	nowMS int64
	nonce uint64
	blobs map[abi.Digest][]byte
	reads int
	nodes []*receipts.Store
	dirs  []string
}

var _ receipts.Log = (*world)(nil)

func newWorld(t *testing.T) *world {
	t.Helper()
	slowtest.Heavy(t)
	w := &world{t: t, state: state.New(), nowMS: startMS, blobs: map[abi.Digest][]byte{}}
	for i := range 3 {
		key, err := identity.GenerateKey(bytes.NewReader(bytes.Repeat([]byte{byte(i + 1), 5}, 99)))
		if err != nil {
			t.Fatal(err)
		}
		w.keys = append(w.keys, key)
	}
	for _, key := range w.keys {
		dir := t.TempDir()
		w.dirs = append(w.dirs, dir)
		w.nodes = append(w.nodes, receipts.New(receipts.Config{
			Log: w, Key: key, Now: func() time.Time { return time.UnixMilli(w.nowMS) },
			Messages: slog.New(slog.DiscardHandler), Dir: dir, Read: w.read, Keep: w.keep, Sign: w.sign,
		}))
	}
	w.found()
	return w
}

// found makes the cluster, with a Brain that takes tasks.
func (w *world) found() {
	admin := w.who(0)
	boot := &raftlogv1.Bootstrap{
		ClusterId: "test", Admin: admin[:], Node: admin[:],
		Policy: &raftlogv1.Policy{OpenClients: true},
	}
	for i := range w.keys {
		a := w.who(i)
		boot.Nodes = append(boot.Nodes, &raftlogv1.NodeRecord{
			Address: a[:], Endpoint: "node:1", Voter: true, Miner: true, Validator: true,
		})
	}
	slices.SortFunc(boot.GetNodes(), func(a, b *raftlogv1.NodeRecord) int {
		return bytes.Compare(a.GetAddress(), b.GetAddress())
	})
	must(w, admin, boot)
	must(w, admin, &raftlogv1.RaiseLevel{Level: state.Level})
	blob := func(name string, kind raftlogv1.BlobKind) []byte {
		d := w.commit([]byte(name), kind)
		return d[:]
	}
	module := blob("module", raftlogv1.BlobKind_BLOB_KIND_MODULE)
	must(w, admin, &raftlogv1.RegisterModule{
		Name: "b", ModuleDigest: module, ManifestDigest: module, Params: "p", Author: admin[:],
		Variants: []*raftlogv1.Variant{{
			ProgramDigest: blob("program", raftlogv1.BlobKind_BLOB_KIND_PROGRAM),
			PlanDigest:    blob("plan", raftlogv1.BlobKind_BLOB_KIND_PLAN),
		}},
	})
	must(w, admin, &raftlogv1.ActivateModule{Brain: 1, ModuleDigest: module})
	blob("input", raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT)
}

func (w *world) who(i int) abi.Address { return w.keys[i].Address() }

func propose[B state.Body](w *world, signer abi.Address, body B) error {
	w.nonce++
	cmd, err := state.NewCommand(state.Request{
		Signer: signer, Nonce: binary.BigEndian.AppendUint64(make([]byte, 8), w.nonce),
		ExpiryMS: w.nowMS + 1,
	}, body)
	if err != nil {
		return err
	}
	entry, err := state.EncodeCommand(cmd, w.nowMS)
	if err != nil {
		return err
	}
	resp, _ := w.state.Apply(w.state.Index()+1, entry)
	return resp.Err()
}

func must[B state.Body](w *world, signer abi.Address, body B) {
	w.t.Helper()
	if err := propose(w, signer, body); err != nil {
		w.t.Fatalf("%T: %v", body, err)
	}
}

// ask has a client ask something and think better of it: that is a receipt, too.
func (w *world) ask(client abi.Address) abi.TaskID {
	w.t.Helper()
	w.nowMS += 2 // so that remembered requests are forgotten
	id := abi.TaskID(abi.LabelledDigest("task", binary.BigEndian.AppendUint64(nil, w.nonce)))
	module, input := abi.SumDigest([]byte("module")), abi.SumDigest([]byte("input"))
	must(w, client, &raftlogv1.SubmitTask{
		TaskId: id[:], Brain: 1, ModuleDigest: module[:], Client: client[:],
		Inputs: []*raftlogv1.NamedDigest{{Name: "x", Digest: input[:]}},
	})
	must(w, client, &raftlogv1.CancelTask{TaskId: id[:]})
	return id
}

// fill has one client ask until there are so many receipts.
func (w *world) fill(size uint64, client abi.Address) {
	w.t.Helper()
	for w.state.View().Receipts().Size < size {
		if w.ask(client); w.state.View().Counts().Tasks >= state.BatchMax {
			must(w, w.who(0), &raftlogv1.PruneTasks{
				EndedBeforeMs: w.nowMS + 1, Limit: state.BatchMax,
			})
		}
	}
}

func (w *world) commit(data []byte, kind raftlogv1.BlobKind) abi.Digest {
	w.t.Helper()
	d, owner := abi.SumDigest(data), w.who(0)
	m := &raftlogv1.CommitBlob{
		Digest: d[:], SizeBytes: uint64(len(data)), Kind: kind, Owner: owner[:],
	}
	for i := range w.keys {
		a := w.who(i)
		m.Holders = append(m.Holders, a[:])
	}
	slices.SortFunc(m.GetHolders(), bytes.Compare)
	must(w, owner, m)
	w.blobs[d] = data
	return d
}

func (w *world) Leading() bool                              { return true }
func (w *world) ReadStale(fn func(*state.View) error) error { return fn(w.state.View()) }

func (w *world) Read(_ context.Context, fn func(*state.View) error) error {
	return fn(w.state.View())
}

func (w *world) SealPage(_ context.Context, m *raftlogv1.SealPage) error {
	return propose(w, w.who(0), m)
}

func (w *world) EraseNames(_ context.Context, m *raftlogv1.EraseNames) error {
	return propose(w, w.who(0), m)
}

func (w *world) ReplaceNames(_ context.Context, m *raftlogv1.ReplaceNames) error {
	return propose(w, w.who(0), m)
}

func (w *world) read(_ context.Context, d abi.Digest, limit int64) ([]byte, error) {
	w.reads++
	data, ok := w.blobs[d]
	if !ok || int64(len(data)) > limit {
		return nil, errors.New("no such blob")
	}
	return data, nil
}

func (w *world) keep(_ context.Context, data []byte) (abi.Digest, error) {
	return w.commit(data, raftlogv1.BlobKind_BLOB_KIND_RECEIPTS), nil
}

func (w *world) sign(ctx context.Context, voter abi.Address, text string) ([]byte, error) {
	for i := range w.keys {
		if w.who(i) == voter {
			sig, err := w.nodes[i].SignCheckpoint(ctx, text)
			return sig[:], err
		}
	}
	return nil, errors.New("no such node")
}

func (w *world) list(f receipts.Filter) receipts.List {
	w.t.Helper()
	list, err := w.nodes[0].List(w.t.Context(), f, math.MaxUint64, 1000)
	if err != nil {
		w.t.Fatal(err)
	}
	return list
}

// TestPagesAreKeptAndFound seals a page and reads it as what the state still has.
func TestPagesAreKeptAndFound(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	rare, usual := abi.Address{7}, abi.Address{8}
	first := w.ask(rare)
	w.fill(receipt.PageLength+3, usual)
	w.ask(rare)
	node := w.nodes[0]
	before, err := node.Checkpoint(ctx, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := node.Seal(ctx); err != nil {
		t.Fatal(err)
	}
	if r := w.state.View().Receipts(); r.Sealed != receipt.PageLength || len(r.Pages) != 1 {
		t.Fatalf("after sealing: %+v", r)
	}
	for range 2 { // without an index, and with one
		list := w.list(receipts.Filter{Address: rare})
		if len(list.Receipts) != 2 || list.Receipts[0].Number != receipt.PageLength+3 ||
			list.Receipts[1].Number != 0 || list.Next != 0 {
			t.Errorf("the rare client has %d receipts, next %d", len(list.Receipts), list.Next)
		}
		if r, err := node.Find(ctx, first); err != nil || r.Number != 0 {
			t.Errorf("the first task has receipt %d, %v", r.Number, err)
		}
		if err := node.Index(ctx); err != nil {
			t.Fatal(err)
		}
	}
	w.reads = 0
	fresh := w.nodes[1]
	if err := fresh.Index(ctx); err != nil || w.reads != 2 {
		t.Fatalf("the index took %d blobs, %v", w.reads, err)
	}
	if _, err := node.Find(ctx, abi.TaskID{9}); !errors.Is(err, receipts.ErrUnknown) {
		t.Errorf("an unknown task: %v", err)
	}
	w.verify(before, first)
}

// TestLostPages: a cluster that takes over the backup of a lost one has no blob of it. What it has
// booked itself can be listed all the same, and says where it begins.
func TestLostPages(t *testing.T) {
	w, client := newWorld(t), abi.Address{8}
	w.fill(receipt.PageLength+2, client)
	if err := w.nodes[0].Seal(t.Context()); err != nil {
		t.Fatal(err)
	}
	lost := w.state.View().Receipts().Pages[0].Receipts
	delete(w.blobs, lost)
	for i := range w.keys {
		who := w.who(i)
		must(w, who, &raftlogv1.HoldBlobs{Node: who[:], Digests: [][]byte{lost[:]}})
	}
	list := w.list(receipts.Filter{Address: client})
	if len(list.Receipts) != 2 || list.Next != 0 || list.Oldest != receipt.PageLength {
		t.Errorf("%d receipts, next %d, the oldest is %d", len(list.Receipts), list.Next, list.Oldest)
	}
	if _, err := w.nodes[0].Find(t.Context(), abi.TaskID{9}); !errors.Is(err, receipts.ErrUnknown) {
		t.Errorf("an unknown task: %v", err)
	}
}

// verify checks that receipts of sealed and open pages can be proven, and that the tree goes on.
func (w *world) verify(before *receipts.Signed, first abi.TaskID) {
	w.t.Helper()
	ctx, node := w.t.Context(), w.nodes[1]
	w.ask(abi.Address{8})
	w.nowMS += time.Hour.Milliseconds()
	c, err := node.Checkpoint(ctx, 0)
	if err != nil {
		w.t.Fatal(err)
	}
	growth, err := node.ProveGrowth(ctx, before.Size, c.Size)
	if err != nil {
		w.t.Fatal(err)
	}
	if err := receipt.CheckGrowth(&before.Checkpoint, &c.Checkpoint, growth); err != nil {
		w.t.Error(err)
	}
	for _, number := range []uint64{0, receipt.PageLength, c.Size - 1} {
		r, err := node.Get(ctx, number)
		if err != nil {
			w.t.Fatal(err)
		}
		path, err := node.Prove(ctx, number, c.Size)
		if err != nil {
			w.t.Fatal(err)
		}
		proof := receipt.Proof{
			Number: number, Leaf: r.Append(nil), Names: r.People.Append(nil), Path: path,
			Checkpoint: c.Text(),
		}
		for _, s := range c.Signatures {
			proof.Signatures = append(proof.Signatures, s.Signature)
		}
		v, err := proof.Verify(c.Voters)
		if err != nil || (number == 0 && v.Receipt.Task != first) {
			w.t.Errorf("receipt %d: %v", number, err)
		}
	}
}

// TestListSkipsPagesInVain: the index keeps whoever looks for little from reading everything.
func TestListSkipsPagesInVain(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.fill(receipt.PageLength, abi.Address{8})
	untilMS := w.nowMS
	w.nowMS += 1000
	w.ask(abi.Address{7})
	w.ask(abi.Address{8})
	if err := w.nodes[0].Seal(ctx); err != nil {
		t.Fatal(err)
	}
	if err := w.nodes[1].Index(ctx); err != nil {
		t.Fatal(err)
	}
	// Another process finds the index, and has read nothing.
	again := receipts.New(receipts.Config{
		Log: w, Key: w.keys[1], Now: time.Now, Messages: slog.New(slog.DiscardHandler), Dir: w.dirs[1],
		Read: w.read, Keep: w.keep, Sign: w.sign,
	})
	w.reads = 0
	for what, c := range map[string]struct {
		f    receipts.Filter
		want int
	}{
		"another client":  {receipts.Filter{Address: abi.Address{7}}, 1},
		"another viewer":  {receipts.Filter{Viewer: abi.Address{7}}, 1},
		"another Brain":   {receipts.Filter{Brain: 9}, 0},
		"another node":    {receipts.Filter{Node: w.who(2)}, 0},
		"after that time": {receipts.Filter{FromMS: untilMS + 1}, 2},
	} {
		list, err := again.List(ctx, c.f, math.MaxUint64, 1000)
		if err != nil || len(list.Receipts) != c.want || w.reads > 0 {
			t.Errorf("%s: %d receipts, %d blobs read, %v", what, len(list.Receipts), w.reads, err)
		}
	}
}

func TestErasedNamesLeaveThePages(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	gone := abi.Address{7}
	task := w.ask(gone)
	w.fill(receipt.PageLength+1, abi.Address{8})
	if err := w.nodes[0].Seal(ctx); err != nil {
		t.Fatal(err)
	}
	must(w, w.who(0), &raftlogv1.EraseNames{Address: gone[:]})
	hidden := func() {
		t.Helper()
		if n := len(w.list(receipts.Filter{Address: gone}).Receipts); n != 0 {
			t.Errorf("%d receipts still name him", n)
		}
		r, err := w.nodes[0].Find(ctx, task)
		if err != nil || !r.People.Erased || r.People.Has(gone) || r.People.Salt != [16]byte{} {
			t.Errorf("his receipt says %+v, %v", r.People, err)
		}
	}
	hidden() // at once, although the page has the name
	if err := w.nodes[0].Erase(ctx); err != nil {
		t.Fatal(err)
	}
	hidden()
	r := w.state.View().Receipts()
	if len(r.Erased) > 0 || bytes.Contains(w.blobs[r.Pages[0].Names], gone[:]) {
		t.Error("the state or the page still have the name")
	}
	if err := w.nodes[0].Index(ctx); err != nil {
		t.Fatal(err)
	}
	if files, err := os.ReadDir(w.dirs[0]); err != nil || len(files) != 1 {
		t.Errorf("there are %d files of the index, %v", len(files), err)
	}
}

func TestVotersSignWhatTheyKnow(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.ask(abi.Address{7})
	c, err := w.nodes[0].Checkpoint(ctx, 0)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := w.nodes[0].Checkpoint(ctx, 1); err != nil || again != c {
		t.Errorf("within a minute it is made again: %v", err)
	}
	for what, change := range map[string]func(c *receipt.Checkpoint){
		"another root":    func(c *receipt.Checkpoint) { c.Root[0]++ },
		"another cluster": func(c *receipt.Checkpoint) { c.Cluster = "other" },
		"a late time":     func(c *receipt.Checkpoint) { c.AtMS += 61_000 },
		"an early time":   func(c *receipt.Checkpoint) { c.AtMS -= 61_000 },
	} {
		forged := c.Checkpoint
		change(&forged)
		if _, err := w.nodes[1].SignCheckpoint(ctx, forged.Text()); !errors.Is(err, receipts.ErrSign) {
			t.Errorf("%s: %v", what, err)
		}
	}
	w.nowMS += 61_000
	w.keys[1], w.keys[2] = w.keys[0], w.keys[0] // nobody else answers
	if _, err := w.nodes[0].Checkpoint(ctx, 0); !errors.Is(err, receipts.ErrMajority) {
		t.Errorf("one of three signs: %v", err)
	}
}

func TestFigures(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.ask(abi.Address{7})
	w.nowMS += 23 * time.Hour.Milliseconds()
	w.ask(abi.Address{7})
	node := w.nodes[0]
	if all := node.Figures(ctx); all[0].Tasks != 2 || all[1].Tasks != 2 || all[0].Done != 0 {
		t.Errorf("of two tasks: %+v", all)
	}
	w.nowMS += 2 * time.Hour.Milliseconds()
	if f := node.Figures(ctx)[0]; f.Tasks != 1 {
		t.Errorf("after a day: %+v", f)
	}
}
