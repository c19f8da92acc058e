package replica_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const fourChunks = 3*blob.ChunkBytes + 1000

// inWorld runs a test in a bubble whose clock jumps over every wait.
func inWorld(t *testing.T, copies int, regions []string, test func(t *testing.T, w *world)) {
	t.Helper()
	slowtest.Heavy(t) // a skip inside the bubble would not end the caller
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, copies, regions...)
		defer w.close()
		test(t, w)
	})
}

func five() []string { return make([]string, 5) }

// outsider returns a node that does not hold the blob, and the holders.
func (w *world) outsider(d abi.Digest) (*member, []*member) {
	held := w.holders(d)
	var holders []*member
	var other *member
	for _, m := range w.nodes {
		if slices.Contains(held, m.address()) {
			holders = append(holders, m)
		} else {
			other = m
		}
	}
	return other, holders
}

func read(m *member, data []byte) error {
	got, err := m.store.ReadAll(context.Background(), abi.SumDigest(data), blob.BytesMax, holdings.Run)
	if err == nil && !slices.Equal(got, data) {
		return fmt.Errorf("%d other bytes", len(got))
	}
	return err
}

func wantError(t testing.TB, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%v, want %v", err, want)
	}
}

// wantBroken has a node fetch a blob that nobody gives to the end: it gives up, or is stopped.
func wantBroken(t testing.TB, m *member, d abi.Digest) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	err := m.store.Fetch(ctx, holdings.Run, d)
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, replica.ErrUnavailable) {
		t.Errorf("%v", err)
	}
}

// TestFetch reads a blob through a node that does not have it, with every fault of the node
// that is asked first.
func TestFetch(t *testing.T) {
	for f, name := range []string{"none", "gone", "silent", "lying", "truncated", "halfway"} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, five(), func(t *testing.T, w *world) {
				data := content(1, fourChunks)
				if _, err := w.nodes[0].publish(data); err != nil {
					t.Fatal(err)
				}
				reader, holders := w.outsider(abi.SumDigest(data))
				for _, h := range holders[1:] {
					h.set(fault(f))
				}
				began := time.Now()
				if err := read(reader, data); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took > time.Minute {
					t.Errorf("it took %v", took)
				}
				wrong := reader.store.Stats().Wrong
				if lies := fault(f) == lying || fault(f) == truncated; len(wrong) > 0 != lies {
					// The honest one may have been asked first.
					if !lies || w.called("ReadBlob") > 2*3+4 {
						t.Errorf("accused: %v", wrong)
					}
				}
				if wrong[holders[0].address()] > 0 {
					t.Error("the honest node is accused")
				}
				if got := reader.noted(abi.SumDigest(data)); got != "run " {
					t.Errorf("noted %q", got)
				}
			})
		})
	}
}

// TestFetchMixed has nodes that stop halfway and one that lies among them: chunks of several
// nodes do not fit, and the right one is found out.
func TestFetchMixed(t *testing.T) {
	inWorld(t, 4, five(), func(t *testing.T, w *world) {
		data := content(1, 12*blob.ChunkBytes)
		if _, err := w.nodes[0].publish(data); err != nil {
			t.Fatal(err)
		}
		reader, holders := w.outsider(abi.SumDigest(data))
		for liar := range holders {
			for i, h := range holders {
				if h.set(halfway); i == liar {
					h.set(lying)
				}
			}
			holders[(liar+1)%4].set(none)
			if err := read(reader, data); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			for i, h := range holders {
				if accused := reader.store.Stats().Wrong[h.address()] > 0; accused && i != liar {
					t.Errorf("%d lies and %d is accused", liar, i)
				}
			}
			reader.stop()
			if err := reader.disk.Remove(path(abi.SumDigest(data))); err != nil {
				t.Fatal(err)
			}
			reader.start()
		}
	})
}

// TestFetchOnce has many readers of one blob: it comes once.
func TestFetchOnce(t *testing.T) {
	inWorld(t, 2, five(), func(t *testing.T, w *world) {
		data := content(1, fourChunks)
		if _, err := w.nodes[0].publish(data); err != nil {
			t.Fatal(err)
		}
		reader, _ := w.outsider(abi.SumDigest(data))
		before := w.called("ReadBlob")
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() {
				if err := read(reader, data); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if got := w.called("ReadBlob") - before; got != 4 {
			t.Errorf("%d calls for 4 chunks", got)
		}
	})
}

// TestFetchResumes cancels a fetch and restarts the node; the chunks that arrived are not
// asked for again.
func TestFetchResumes(t *testing.T) {
	inWorld(t, 2, five(), func(t *testing.T, w *world) {
		data := content(1, 20*blob.ChunkBytes)
		d := abi.SumDigest(data)
		if _, err := w.nodes[0].publish(data); err != nil {
			t.Fatal(err)
		}
		reader, holders := w.outsider(d)
		holders[0].set(halfway)
		holders[1].set(halfway)
		wantBroken(t, reader, d)
		reader.restart()
		holders[0].set(none)
		holders[1].set(none)
		before := w.called("ReadBlob")
		if err := read(reader, data); err != nil {
			t.Fatal(err)
		}
		if got := w.called("ReadBlob") - before; got != 16 {
			t.Errorf("%d calls for 16 missing chunks", got)
		}
	})
}

// TestNobodyGives reads what nobody has, or nobody gives.
func TestNobodyGives(t *testing.T) {
	inWorld(t, 2, five(), func(t *testing.T, w *world) {
		data := content(1, fourChunks)
		wantError(t, read(w.nodes[0], data), blob.ErrUnknown)
		if _, err := w.nodes[0].publish(data); err != nil {
			t.Fatal(err)
		}
		reader, holders := w.outsider(abi.SumDigest(data))
		for _, f := range []fault{gone, silent, lying, truncated} {
			holders[0].set(f)
			holders[1].set(f)
			wantError(t, read(reader, data), replica.ErrUnavailable)
			if _, here := reader.local.Has(abi.SumDigest(data)); here {
				t.Error("wrong bytes were stored")
			}
		}
		_, err := reader.store.ReadAll(t.Context(), abi.SumDigest(data), 1000, holdings.Run)
		wantError(t, err, blob.ErrSize)
	})
}

// TestDamagedHere reads a blob whose copy on this node lost its digest: it is answered from
// another one, and good again.
func TestDamagedHere(t *testing.T) {
	inWorld(t, 2, five(), func(t *testing.T, w *world) {
		data := content(1, fourChunks)
		d := abi.SumDigest(data)
		if _, err := w.nodes[0].publish(data); err != nil {
			t.Fatal(err)
		}
		_, holders := w.outsider(d)
		m := holders[0]
		m.stop()
		if err := m.disk.Damage(path(d), 2_000_000); err != nil {
			t.Fatal(err)
		}
		m.start()
		if err := read(m, data); err != nil {
			t.Fatal(err)
		}
		if !m.has(data) {
			t.Error("the copy is still damaged")
		}
		if got := m.store.Stats(); got.Damaged != 1 {
			t.Errorf("%+v", got)
		}
	})
}

// generous gives whoever asks what a node has, wherever it may lie.
type generous struct {
	replica.Peers

	from *member
}

func (g generous) ReadBlob(
	_ context.Context, _ abi.Address, d abi.Digest, offset int64, limit int,
) ([]byte, int64, error) {
	return g.from.local.ReadRange(d, offset, limit)
}

// TestRegions asserts that a blob never lands, nor is given, where it may not lie.
func TestRegions(t *testing.T) {
	inWorld(t, 3, []string{"eu", "eu", "us", "", "eu"}, func(t *testing.T, w *world) {
		data := content(1, fourChunks)
		d := abi.SumDigest(data)
		holders, err := w.nodes[0].publish(data, "asia", "eu")
		if err != nil || len(holders) != 3 {
			t.Fatalf("%v, %v", holders, err)
		}
		for i, m := range w.nodes {
			if m.has(data) != (m.region == "eu") {
				t.Errorf("node %d in %q", i, m.region)
			}
		}
		for _, m := range w.nodes[2:4] {
			wantError(t, read(m, data), replica.ErrRegion)
			_, _, err := w.nodes[0].store.ServeRead(t.Context(), m.address(), d, 0, 10)
			wantError(t, err, replica.ErrRegion)
			m.config = func(c *replica.Config) { c.Peers = generous{c.Peers, w.nodes[0]} }
			m.restart()
			for bytes, want := range map[int]error{
				len(data): replica.ErrRegion, len(data) + 1: blob.ErrSize, 0: blob.ErrSize,
				blob.BytesMax + 1: blob.ErrSize,
			} {
				err = m.store.ServeCopy(t.Context(), w.nodes[0].address(), replica.Blob{
					Digest: d, Bytes: int64(bytes),
				})
				wantError(t, err, want)
			}
		}
		_, err = w.nodes[2].publish(content(2, 10), "eu")
		wantError(t, err, replica.ErrRegion)
	})
}

// TestCache asserts that copies for use here go when others are needed, the longest unused
// first, and that copies that count stay.
func TestCache(t *testing.T) {
	inWorld(t, 2, five(), func(t *testing.T, w *world) {
		reader := w.nodes[4]
		reader.config = func(c *replica.Config) { c.CacheBytesMax = 3 * 1000 }
		reader.restart()
		kept := content(100, 1000)
		if _, err := reader.publish(kept); err != nil {
			t.Fatal(err)
		}
		var blobs [][]byte
		for i := 0; len(blobs) < 5; i++ {
			data := content(i, 1000)
			holders, err := w.nodes[0].publish(data)
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Contains(holders, reader.address()) {
				blobs = append(blobs, data)
			}
		}
		for _, i := range []int{0, 1, 2, 0, 3, 0, 4} {
			if err := read(reader, blobs[i]); err != nil {
				t.Fatal(err)
			}
		}
		for i, want := range []bool{true, false, false, true, true} {
			if reader.has(blobs[i]) != want {
				t.Errorf("blob %d is here: %v", i, !want)
			}
		}
		if !reader.has(kept) {
			t.Error("a copy that counts was evicted")
		}
		if got := reader.noted(abi.SumDigest(blobs[1])); got != "run-evicted " {
			t.Errorf("noted %q", got)
		}
	})
}

// TestShed: the third copy of an answer goes once its task is closed. Key sets, the blobs of open
// tasks and the holders' copies stay.
func TestShed(t *testing.T) {
	inWorld(t, 1, five(), func(t *testing.T, w *world) {
		holder, reader := w.nodes[0], w.nodes[4]
		closed, open, keys := content(1, 1000), content(2, 1000), content(3, 1000)
		for i, data := range [][]byte{closed, open, keys} {
			if _, err := holder.publish(data); err != nil {
				t.Fatal(err)
			}

			w.mu.Lock()
			b := w.blobs[abi.SumDigest(data)]
			b.Owed, b.InUse = i < 2, i == 1
			w.blobs[b.Digest] = b
			w.mu.Unlock()

			if err := read(reader, data); err != nil {
				t.Fatal(err)
			}
		}

		reader.store.Shed(t.Context())
		if !reader.has(closed) {
			t.Error("a copy went while it was being read")
		}

		for range 2 {
			reader.store.Shed(t.Context())
			holder.store.Shed(t.Context())
		}
		if reader.has(closed) {
			t.Error("the closed task's copy is still here")
		}
		if !reader.has(open) || !reader.has(keys) || !holder.has(closed) {
			t.Error("a copy that is needed went with it")
		}
	})
}
