package member

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestLongBlock(t *testing.T) {
	w, brain := newBrainWorld(t), blindtest.New(t, blindtest.WithForest(t))
	for _, m := range w.members {
		cfg := m.runner.RunConfig
		cfg.MemoryBytes, cfg.DiskRoom = 1<<30, func(int64) error { return blob.ErrDiskFull }
		m.runner = newRunner(cfg, w.now, m.cfg.Log)
	}
	s, f, runs := w.sealBrain("trees", brain, 1000), brain.LongFace, 0
	w.secret = must(lattigo.GenerateSecret(f.Params, rand.Reader))
	w.beforeRun = func() error { runs++; return nil }
	keys, fill := w.keys(f.Keys), must(f.LongLayout()).Spread(nil)
	zero := must(must(blind.New(f, brain.Manifest.Outputs)).EncryptZero(w.secret, rand.Reader))
	var data [][]byte
	for _, in := range f.Inputs {
		data = append(data, must(lattigo.EncryptInput(t.Context(), nil, w.secret, in, fill, rand.Reader)))
	}
	run := func(member int, rows uint32, data [][]byte) (*cerberusv1.RunResponse, error) {
		req := &cerberusv1.RunRequest{KeySet: keys, Zero: zero, Rows: rows, LongBlock: true}
		for i, in := range f.Inputs {
			named := &cerberusv1.NamedBlob{Name: in.Name, Digest: w.blobs.put(data[i])}
			req.Inputs = append(req.Inputs, named)
		}
		return w.run(member, s, req)
	}
	if !bytes.Equal(must(run(0, 50, data)).GetAnswer(), must(run(1, 50, data)).GetAnswer()) {
		t.Error("the members' engines give different answers")
	}
	for _, rows := range []uint32{0, 15} {
		if _, err := run(0, rows, data); reasonOf(err) != api.InvalidArgument {
			t.Errorf("%d rows: got %v", rows, err)
		}
	}
	// The trees read only some of the ciphertexts.
	refusals := make(map[string]bool)
	for k, in := range f.Inputs {
		for i := range in.Count {
			malformed := slices.Clone(data)
			malformed[k] = slices.Clone(data[k])
			copy(malformed[k][(2*i+1)*len(data[k])/(2*in.Count):], bytes.Repeat([]byte{0xff}, 16))

			_, err := run(0, 16, malformed)
			if reasonOf(err) != api.InputMismatch || runs != 1 {
				t.Fatalf("ciphertext %d of %s: got %v after %d runs", i, in.Name, err, runs)
			}
			refusals[err.Error()] = true
		}
	}
	if len(refusals) > 1 {
		t.Errorf("the refusals differ: %v", refusals)
	}
	m := w.members[0]
	w.listings["trees"] = Listing{Record: s.Text(), BlobBytesLeft: 1 << 30}
	quota := must(m.GetQuota(w.as(t.Context(), alice()),
		&cerberusv1.GetQuotaRequest{Call: callOf(m, s)}))
	if !quota.GetLongBlocks() || !strings.Contains(quota.GetLongRefusal(), "disk space") {
		t.Errorf("with a full disk: %v", quota)
	}
	if ok, why := m.runner.longRoom(f, uint64(f.UploadBytes())); !ok ||
		!strings.Contains(why, "--blob-bytes-per-owner-max") {
		t.Errorf("with a quota that lacks room for the keys: %t, %q", ok, why)
	}
	f.Cost.Megabytes = 2000
	if ok, why := m.runner.longRoom(f, 1<<30); ok ||
		!strings.Contains(why, "--seal-memory-bytes 2000MB") {
		t.Errorf("with too little memory: %t, %q", ok, why)
	}
}

// An input of several parts is their concatenation, and a part of another size is refused.
func TestStoredInputs(t *testing.T) {
	p := must(fhe.ParamsByName(forest.LongParams))
	input := func(count int) fhe.PlanInput {
		return fhe.PlanInput{Packing: abi.PackSlots, Length: count * p.N(), Level: 9}
	}
	f := &face.Face{Params: p, Inputs: []fhe.PlanInput{input(48), input(1)}}

	w := newBrainWorld(t)
	var (
		digests []abi.Digest
		want    [2][]byte
	)
	for i, in := range f.Inputs {
		for _, size := range f.Parts(in) {
			part := make([]byte, size)
			must(rand.Read(part[:100]))
			must(rand.Read(part[size-100:]))
			digests = append(digests, abi.Digest(w.blobs.put(part)))
			want[i] = append(want[i], part...)
		}
	}
	if len(digests) != 3 {
		t.Fatalf("the inputs have %d parts, want 3", len(digests))
	}

	stored := storedInputs{blobs: w.members[0].runner.Blobs}
	defer stored.close()
	for i, r := range must(stored.open(f, digests)) {
		got := make([]byte, r.Size()-7)
		if _, err := r.ReadAt(got, 7); err != nil || !bytes.Equal(got, want[i][7:]) {
			t.Errorf("input %d differs from its parts; error %v", i, err)
		}
	}

	_, err := stored.open(f, []abi.Digest{digests[0], digests[0], digests[2]})
	if e, ok := errors.AsType[*worker.Error](err); !ok || e.Cause != worker.CauseBadInput {
		t.Errorf("a last part that is too long: got %v", err)
	}
}

// A row never waits for a long block, and a short block only for its memory.
func TestLongBlockHasItsOwnTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRunner(RunConfig{MemoryBytes: 10e6, SpareBytes: 5e6}, nil, nil)
		starts := func(params string, rows int, megabytes int64) bool {
			p := queueOf(r, &face.Face{
				Params: must(fhe.ParamsByName(params)), Forest: new(forest.Shape),
				Block: squeeze.Block{Rows: rows}, Cost: face.Cost{Megabytes: megabytes},
			})
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			must(p.enqueue(new(admission)))
			_, err := p.awaitTurn(ctx, &admission{freeSlot: func() {}})
			return err == nil
		}
		got := []bool{
			starts(forest.LongParams, forest.LongRows, 10), starts(forest.LongParams, forest.LongRows, 1),
			starts(abi.ParamsForest, 256, 6), starts(abi.ParamsForest, 256, 5),
			starts(abi.ParamsForest, 0, 5),
		}
		if !slices.Equal(got, []bool{true, false, false, true, true}) {
			t.Errorf("got %v", got)
		}
		must(r.lanes[longProtocol{}].enqueue(&place{account: abi.Address{1}, work: 2 * time.Hour}))
		_, err := r.lanes[longProtocol{}].enqueue(&place{account: abi.Address{2}, work: 1})
		if reasonOf(err) != api.Busy {
			t.Errorf("behind hours of work: got %v", err)
		}
	})
}

func TestLongAnswerStaysUntilItIsSent(t *testing.T) {
	table, r := newRunTable(1), &run{multipart: true}
	defer table.close()
	table.start(r, func(context.Context) (outcome, error) {
		return outcome{answer: make([]byte, 9*blind.PartBytes+1)}, nil
	})
	<-r.done
	for i := range 10 {
		addAnswer(table, 0, i+1, 100)
		table.shrink()
		if table.lookup(r.id) == nil || table.join(t.Context(), r) != nil {
			t.Fatalf("part %d was evicted", i)
		}
		if n := len(table.part(r, i)); n != min(blind.PartBytes, (9-i)*blind.PartBytes+1) {
			t.Errorf("part %d has %d bytes", i, n)
		}
	}
	if !table.shrink() {
		t.Error("the answer stays after it was sent")
	}
}

func TestForecast(t *testing.T) {
	f := &forecast{duration: 100 * time.Second}
	for seconds, want := range map[int]uint32{-1: 0, 50: 50, 200: 95, 1e6: 99} {
		if got := f.percent(f.start.Add(time.Duration(seconds) * time.Second)); got != want {
			t.Errorf("after %d s: got %d %%, want %d", seconds, got, want)
		}
	}
}
