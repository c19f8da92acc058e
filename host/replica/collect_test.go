package replica_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/replica"
)

func (m *member) collect(t testing.TB) {
	t.Helper()
	if err := m.store.Collect(context.Background()); err != nil {
		t.Fatal(err)
	}
}

// TestCollect asserts that what the log has known goes as soon as it is forgotten, and what it
// may still hear of only after the grace, also when the node was restarted.
func TestCollect(t *testing.T) {
	inWorld(t, 1, five()[:1], func(t *testing.T, w *world) {
		m := w.nodes[0]
		m.collect(t)
		known, unpublished, kept := content(1, 100), content(2, 100), content(3, 100)
		for _, data := range [][]byte{known, kept} {
			if _, err := m.publish(data); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := m.store.Put(t.Context(), unpublished, holdings.Run); err != nil {
			t.Fatal(err)
		}
		w.forget(abi.SumDigest(known))
		m.collect(t)
		if m.has(known) || !m.has(unpublished) || !m.has(kept) {
			t.Error("the wrong blobs went")
		}
		pass(replica.GraceDefault - time.Minute)
		m.restart()
		for range 2 {
			m.collect(t)
			if !m.has(unpublished) {
				t.Error("a blob went that the log may still name")
			}
			pass(replica.GraceDefault - time.Minute)
		}
		pass(time.Minute)
		m.collect(t)
		if m.has(unpublished) || !m.has(kept) {
			t.Error("a blob stays that nobody needs")
		}
		if got := m.noted(abi.SumDigest(unpublished)); got != "run-forgotten " {
			t.Errorf("noted %q", got)
		}
	})
}

// TestCollectEarly: a node that is short of room does not keep for an hour what the log forgot
// while it was down.
func TestCollectEarly(t *testing.T) {
	inWorld(t, 1, five()[:1], func(t *testing.T, w *world) {
		m, pruned, kept := w.nodes[0], content(1, 100), content(2, 100)
		for _, data := range [][]byte{pruned, kept} {
			if _, err := m.publish(data); err != nil {
				t.Fatal(err)
			}
		}

		w.forget(abi.SumDigest(pruned))
		m.restart()
		m.collect(t)

		for _, stays := range []bool{true, false} {
			pass(4 * time.Minute)
			if err := m.store.CollectEarly(t.Context()); err != nil {
				t.Fatal(err)
			}
			if m.has(pruned) != stays || !m.has(kept) {
				t.Errorf("the pruned blob is here: %v, the other: %v", m.has(pruned), m.has(kept))
			}
		}
	})
}

// TestCollectWaitsForLogTime has the log stand still: nothing is known to be too late then.
func TestCollectWaitsForLogTime(t *testing.T) {
	inWorld(t, 1, five()[:1], func(t *testing.T, w *world) {
		m, data := w.nodes[0], content(1, 100)
		w.stopped = time.Now().UnixMilli()
		if _, err := m.store.Put(t.Context(), data, holdings.Run); err != nil {
			t.Fatal(err)
		}
		pass(3 * replica.GraceDefault)
		m.collect(t)
		if !m.has(data) {
			t.Error("it went although the log may be about to name it")
		}
		w.stopped = 0
		m.collect(t)
		if m.has(data) {
			t.Error("it stays")
		}
	})
}

// TestForgotten asserts that an event deletes at once, but not what is being committed anew.
func TestForgotten(t *testing.T) {
	inWorld(t, 2, five()[:2], func(t *testing.T, w *world) {
		data := content(1, 100)
		d := abi.SumDigest(data)
		if _, err := w.nodes[0].publish(data); err != nil {
			t.Fatal(err)
		}
		other := w.nodes[1]
		other.store.Recorded(d)
		w.forget(d)
		b := replica.Blob{Digest: d, Bytes: int64(len(data))}
		err := w.nodes[0].store.Publish(t.Context(), b,
			func(ctx context.Context, holders []abi.Address) error {
				// The event arrives on both nodes between the copy and the entry.
				for _, m := range w.nodes {
					if err := m.store.Forgotten(ctx, d); err != nil {
						t.Error(err)
					}
				}
				return w.commit(b)(ctx, holders)
			})
		if err != nil || !w.nodes[0].has(data) || !other.has(data) {
			t.Fatalf("a blob went while it was committed, %v", err)
		}
		other.store.Recorded(d)
		if err := other.store.Forgotten(t.Context(), d); err != nil || !other.has(data) {
			t.Errorf("an old event deleted a blob that the log knows again, %v", err)
		}
		w.forget(d)
		if err := other.store.Forgotten(t.Context(), d); err != nil || other.has(data) {
			t.Errorf("it is still there, %v", err)
		}
	})
}

// TestForgottenDuringRepair has the log forget a blob while one node copies it to another: it must
// not come back with the copy.
func TestForgottenDuringRepair(t *testing.T) {
	inWorld(t, 1, five()[:2], func(t *testing.T, w *world) {
		data := content(1, fourChunks)
		d := abi.SumDigest(data)
		if _, err := w.nodes[0].publish(data); err != nil {
			t.Fatal(err)
		}
		w.copies = 2
		for _, m := range w.nodes {
			m.collect(t)
		}
		w.copying = func(abi.Digest) { w.forget(d) }
		if err := w.nodes[0].store.Repair(t.Context()); err != nil {
			t.Fatal(err)
		}
		if w.called("CopyBlob") == 0 {
			t.Fatal("nothing was copied")
		}
		if got := w.states(t, d); got != "deleted/absent" {
			t.Error(got)
		}
	})
}

// TestForgottenInUse has the log forget a blob that somebody is about to publish, who is then
// refused: it goes as soon as nobody uses it.
func TestForgottenInUse(t *testing.T) {
	inWorld(t, 1, five()[:1], func(t *testing.T, w *world) {
		m, data := w.nodes[0], content(1, 100)
		d := abi.SumDigest(data)
		if _, err := m.publish(data); err != nil {
			t.Fatal(err)
		}
		m.collect(t)
		b := replica.Blob{Digest: d, Bytes: int64(len(data))}
		err := m.store.Publish(t.Context(), b, func(ctx context.Context, _ []abi.Address) error {
			w.forget(d)
			if err := m.store.Forgotten(ctx, d); err != nil || !m.has(data) {
				t.Errorf("it went while it was in use, %v", err)
			}
			return replica.ErrRefused
		})
		wantError(t, err, replica.ErrRefused)
		synctest.Wait()
		if m.has(data) {
			t.Error("it stays")
		}
	})
}

// TestCollectCrashes ends the machine after each change of a file while blobs are deleted.
// Afterwards the rest of them goes, nothing else does, and the journal says why they went.
func TestCollectCrashes(t *testing.T) {
	const doomed, kept = 5, 3
	build := func(t *testing.T, w *world) (old, needed [][]byte) {
		m := w.nodes[0]
		m.collect(t)
		for i := range doomed + kept {
			data := content(i, 100)
			if _, err := m.publish(data); err != nil {
				t.Fatal(err)
			}
			if i < doomed {
				old = append(old, data)
				w.forget(abi.SumDigest(data))
			} else {
				needed = append(needed, data)
			}
		}
		return old, needed
	}
	var steps int
	inWorld(t, 1, five()[:1], func(t *testing.T, w *world) {
		build(t, w)
		before := w.nodes[0].disk.Changes()
		w.nodes[0].collect(t)
		steps = w.nodes[0].disk.Changes() - before
	})
	if steps < doomed {
		t.Fatalf("%d changes", steps)
	}
	for step := range steps {
		for seed := range uint64(3) {
			inWorld(t, 1, five()[:1], func(t *testing.T, w *world) {
				m := w.nodes[0]
				old, needed := build(t, w)
				m.disk.DieAfter(step)
				if err := m.store.Collect(t.Context()); err == nil {
					t.Errorf("step %d: the collection survived", step)
				}
				m.crash(rand.New(rand.NewPCG(uint64(step), seed)))
				m.collect(t)
				pass(replica.GraceDefault)
				m.collect(t)
				for _, data := range old {
					if m.has(data) {
						t.Errorf("step %d, seed %d: a blob stays", step, seed)
					}
					if got := m.noted(abi.SumDigest(data)); got != "upload-forgotten " {
						t.Errorf("step %d, seed %d: noted %q", step, seed, got)
					}
				}
				for _, data := range needed {
					if !m.has(data) {
						t.Errorf("step %d, seed %d: a blob is gone", step, seed)
					}
				}
			})
		}
	}
}

// TestCopyCrashes ends the machine of a holder after each change of a file while it takes a
// copy: what it acknowledged is there, and what it did not can be copied again.
func TestCopyCrashes(t *testing.T) {
	data := content(1, 2*blob.ChunkBytes+5)
	b := replica.Blob{Digest: abi.SumDigest(data), Bytes: int64(len(data))}
	for step := 0; ; step++ {
		var done bool
		inWorld(t, 2, five()[:2], func(t *testing.T, w *world) {
			if _, err := w.nodes[0].store.Put(t.Context(), data, holdings.Upload); err != nil {
				t.Fatal(err)
			}
			m := w.nodes[1]
			m.disk.DieAfter(step)
			w.nodes[1].dead = false
			holders, err := w.nodes[0].store.Spread(t.Context(), b)
			done = err == nil
			if done && len(holders) != 2 {
				t.Errorf("holders: %v", holders)
			}
			m.crash(rand.New(rand.NewPCG(uint64(step), 1)))
			if done && !m.has(data) {
				t.Errorf("step %d: an acknowledged copy is gone", step)
			}
			if _, err := w.nodes[0].store.Spread(t.Context(), b); err != nil || !m.has(data) {
				t.Errorf("step %d: %v", step, err)
			}
			synctest.Wait()
		})
		if done {
			if step < 10 {
				t.Errorf("a copy took %d changes", step)
			}
			return
		}
	}
}
