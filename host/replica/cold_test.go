package replica_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/blobtest"
	"github.com/cerberus-host/cerberus/host/replica"
)

// bucket is a cold store in memory.
type bucket struct {
	mu    sync.Mutex
	blobs map[abi.Digest][]byte
	down  bool
	// hangs has the bucket answer nothing at all.
	hangs atomic.Bool
	// mute has the bucket take blobs without saying so.
	mute atomic.Bool
}

var errDown = errors.New("the bucket does not answer")

func (b *bucket) lock() (func(), error) {
	b.mu.Lock()
	if b.down {
		b.mu.Unlock()
		return func() {}, errDown
	}
	return b.mu.Unlock, nil
}

func (b *bucket) Put(_ context.Context, d abi.Digest, content io.ReaderAt, bytes int64) error {
	data, err := io.ReadAll(io.NewSectionReader(content, 0, bytes))
	if err != nil || int64(len(data)) != bytes {
		return errors.Join(err, errors.New("another size"))
	}
	unlock, err := b.lock()
	defer unlock()
	if err == nil {
		b.blobs[d] = data
	}
	if b.mute.Load() {
		return errDown
	}
	return err
}

func (b *bucket) ReadBlob(
	_ context.Context, d abi.Digest, offset int64, limit int,
) ([]byte, error) {
	unlock, err := b.lock()
	defer unlock()
	if err != nil {
		return nil, err
	}
	data, ok := b.blobs[d]
	if !ok {
		return nil, blob.ErrUnknown
	}
	if int(offset)+limit > len(data) {
		return nil, blob.ErrSize
	}
	return bytes.Clone(data[offset : int(offset)+limit]), nil
}

func (b *bucket) Delete(ctx context.Context, d abi.Digest) error {
	if b.hangs.Load() {
		<-ctx.Done()
		return ctx.Err()
	}
	unlock, err := b.lock()
	defer unlock()
	if err == nil {
		delete(b.blobs, d)
	}
	return err
}

func (b *bucket) Check(ctx context.Context) error {
	if b.hangs.Load() {
		<-ctx.Done()
		return ctx.Err()
	}
	unlock, err := b.lock()
	defer unlock()
	return err
}

func (b *bucket) List(context.Context) (map[abi.Digest]int64, error) {
	unlock, err := b.lock()
	defer unlock()
	if err != nil {
		return nil, err
	}
	sizes := make(map[abi.Digest]int64)
	for d := range maps.Keys(b.blobs) {
		sizes[d] = int64(len(b.blobs[d]))
	}
	return sizes, nil
}

func (b *bucket) set(down bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.down = down
}

func (b *bucket) get(d abi.Digest) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.blobs[d]
}

// withBucket gives a node a cold store and room for little on its disk.
func (m *member) withBucket() *bucket {
	b := &bucket{blobs: make(map[abi.Digest][]byte)}
	m.config = func(c *replica.Config) { c.Cold, c.CacheBytesMax = b, 3000 }
	m.running = true
	m.restart()
	return b
}

// TestCold asserts that a node with a bucket holds more than its disk, also for others, and that
// nothing stays in the bucket that the cluster forgot.
func TestCold(t *testing.T) {
	inWorld(t, 1, five()[:2], func(t *testing.T, w *world) {
		m := w.nodes[0]
		b := m.withBucket()
		var all [][]byte
		for i := range 20 {
			all = append(all, content(i, 1000))
			if _, err := m.publish(all[i]); err != nil {
				t.Fatal(err)
			}
		}
		m.collect(t)
		pass(5 * time.Minute)
		s := m.store.Stats()
		if s.ColdBlobs != 20 || s.CachedBytes > 3000 || len(m.local.Digests()) > 3 {
			t.Errorf("%+v, %d on the disk", s, len(m.local.Digests()))
		}
		m.restart()
		pass(time.Second)
		if s := m.store.Stats(); s.CachedBlobs != int64(len(m.local.Digests())) {
			t.Errorf("after a restart %d of %d blobs can make room", s.CachedBlobs, len(m.local.Digests()))
		}
		m.collect(t)
		for _, data := range all {
			if err := read(w.nodes[1], data); err != nil {
				t.Fatal(err)
			}
		}
		d := abi.SumDigest(all[0])
		if got := m.noted(d); got != "upload " {
			t.Errorf("noted %q", got)
		}
		w.forget(d)
		if got := w.states(t, d); got != "deleted/deleted" || b.get(d) != nil {
			t.Errorf("%s; in the bucket: %v", got, b.get(d) != nil)
		}
	})
}

// TestColdIsDown has a bucket that does not answer: what is in it is read from another holder,
// is not taken for lost, and is deleted when the bucket is back.
func TestColdIsDown(t *testing.T) {
	inWorld(t, 2, five()[:2], func(t *testing.T, w *world) {
		m := w.nodes[0]
		b := m.withBucket()
		var all [][]byte
		for i := range 10 {
			all = append(all, content(i, 1000))
			if _, err := m.publish(all[i]); err != nil {
				t.Fatal(err)
			}
		}
		for _, n := range w.nodes {
			n.collect(t)
		}
		pass(5 * time.Minute)
		b.set(true)
		m.restart()
		m.collect(t)
		before := m.store.Stats().Fetched
		pass(5 * time.Minute)
		if failed := w.nodes[1].store.Stats().FailedAudits; len(failed) > 0 {
			t.Errorf("the node is accused because its bucket is down: %v", failed)
		}
		if got := m.store.Stats().Fetched - before; got > 0 {
			t.Errorf("%d blobs were fetched again because the bucket is down", got)
		}
		for _, data := range all {
			if err := read(m, data); err != nil {
				t.Fatal(err)
			}
		}
		d := abi.SumDigest(all[0])
		w.forget(d)
		if err := m.store.Collect(t.Context()); err == nil {
			t.Error("a blob counts as deleted that is in a bucket that is down")
		}
		if got := w.states(t, d); got != "missing/deleted" {
			t.Error(got)
		}
		b.set(false)
		m.collect(t)
		if got := w.states(t, d); got != "deleted/deleted" || b.get(d) != nil {
			t.Errorf("%s; in the bucket: %v", got, b.get(d) != nil)
		}
	})
}

// TestColdAnswerIsLost has a bucket take a blob whose sender does not hear of it: when the blob is
// forgotten, it goes from the bucket, too, before this node says that it is deleted.
func TestColdAnswerIsLost(t *testing.T) {
	inWorld(t, 1, five()[:2], func(t *testing.T, w *world) {
		m := w.nodes[0]
		b := m.withBucket()
		data := content(1, 1000)
		b.mute.Store(true)
		if _, err := m.publish(data); err != nil {
			t.Fatal(err)
		}
		m.collect(t)
		pass(5 * time.Minute)
		d := abi.SumDigest(data)
		if s := m.store.Stats(); b.get(d) == nil || s.ColdBlobs != 0 || !s.ColdFailing {
			t.Fatalf("in the bucket: %v; %+v", b.get(d) != nil, s)
		}
		b.set(true)
		w.forget(d)
		if got := w.states(t, d); got != "missing/absent" {
			t.Errorf("while the bucket is down: %s", got)
		}
		b.set(false)
		m.collect(t)
		if got := w.states(t, d); got != "deleted/absent" || b.get(d) != nil {
			t.Errorf("%s; in the bucket: %v", got, b.get(d) != nil)
		}
	})
}

// publishFive stores contents 0 to 4 and waits until they are in the bucket.
func (m *member) publishFive(t *testing.T) {
	t.Helper()
	for i := range 5 {
		if _, err := m.publish(content(i, 1000)); err != nil {
			t.Fatal(err)
		}
	}
	m.collect(t)
	pass(5 * time.Minute)
}

// TestColdDeletesAfterARestart forgets blobs one by one while the bucket is down, and restarts the
// node: all of them go from the bucket as soon as it is back.
func TestColdDeletesAfterARestart(t *testing.T) {
	inWorld(t, 1, five()[:2], func(t *testing.T, w *world) {
		m := w.nodes[0]
		b := m.withBucket()
		m.publishFive(t)
		b.set(true)
		for i := range 3 {
			d := abi.SumDigest(content(i, 1000))
			w.forget(d)
			if err := m.store.Forgotten(t.Context(), d); err == nil {
				t.Error("a blob counts as deleted that is in a bucket that is down")
			}
		}
		b.set(false)
		m.restart()
		m.collect(t)
		if len(b.blobs) != 2 {
			t.Errorf("%d blobs are in the bucket, not 2", len(b.blobs))
		}
	})
}

// TestColdOutlivesTheDisk empties a node's disk: its blobs are in the bucket, and it says so.
func TestColdOutlivesTheDisk(t *testing.T) {
	inWorld(t, 1, five()[:2], func(t *testing.T, w *world) {
		m := w.nodes[0]
		b := m.withBucket()
		data := content(1, 1000)
		if _, err := m.publish(data); err != nil {
			t.Fatal(err)
		}
		pass(5 * time.Minute)
		m.stop()
		m.disk = blobtest.New()
		m.start()
		m.collect(t)
		pass(5 * time.Minute)
		d := abi.SumDigest(data)
		if got := w.states(t, d); got != "present/absent" {
			t.Error(got)
		}
		if err := read(w.nodes[1], data); err != nil {
			t.Error(err)
		}
		w.forget(d)
		if got := w.states(t, d); got != "deleted/deleted" || b.get(d) != nil {
			t.Errorf("%s; in the bucket: %v", got, b.get(d) != nil)
		}
	})
}

// TestColdHangs asks for receipts of deletions while the bucket does not answer: only the first one
// waits for it, and none says that a blob is gone. The rest is deleted when the bucket is back.
func TestColdHangs(t *testing.T) {
	inWorld(t, 1, five()[:2], func(t *testing.T, w *world) {
		m := w.nodes[0]
		b := m.withBucket()
		m.publishFive(t)
		b.hangs.Store(true)
		began := time.Now()
		for i := range 5 {
			d := abi.SumDigest(content(i, 1000))
			w.forget(d)
			if got := w.states(t, d); !strings.HasPrefix(got, "missing/") {
				t.Errorf("while the bucket hangs: %s", got)
			}
		}
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("five receipts took %s", took)
		}
		pass(5 * time.Minute)
		if !m.store.Stats().ColdFailing {
			t.Error("a bucket that hangs does not count as one that fails")
		}
		b.hangs.Store(false)
		pass(5 * time.Minute)
		if s := m.store.Stats(); len(b.blobs) > 0 || s.ColdFailing {
			t.Errorf("%d blobs are left in the bucket; %+v", len(b.blobs), s)
		}
	})
}

// TestColdIsDownAndAlone has a blob in a bucket that does not answer, and nowhere else: readers are
// told so without the address of the bucket, nothing is given up, and it is there again later.
func TestColdIsDownAndAlone(t *testing.T) {
	inWorld(t, 1, five()[:2], func(t *testing.T, w *world) {
		m := w.nodes[0]
		b := m.withBucket()
		for i := range 5 { // the disk has room for three
			if _, err := m.publish(content(i, 1000)); err != nil {
				t.Fatal(err)
			}
		}
		pass(5 * time.Minute)
		b.set(true)
		failed := 0
		for i := range 5 {
			err := read(w.nodes[1], content(i, 1000))
			if err == nil {
				err = read(m, content(i, 1000))
			}
			if err == nil {
				continue
			}
			failed++
			if !errors.Is(err, replica.ErrUnavailable) || strings.Contains(err.Error(), errDown.Error()) {
				t.Error(err)
			}
		}
		pass(time.Hour)
		if s := m.store.Stats(); failed == 0 || s.Lost > 0 || !s.ColdFailing {
			t.Errorf("%d reads failed; %+v", failed, s)
		}
		b.set(false)
		pass(5 * time.Minute)
		for i := range 5 {
			if err := read(m, content(i, 1000)); err != nil {
				t.Error(err)
			}
		}
		if m.store.Stats().ColdFailing {
			t.Error("the bucket still counts as one that fails")
		}
	})
}

// TestColdIsSpoiled spoils a blob in the bucket that this node has nowhere else. Once it was
// read, the copy that another node gave is the one that counts, and the bucket gets it.
func TestColdIsSpoiled(t *testing.T) {
	for name, spoil := range map[string]func(b *bucket, d abi.Digest){
		"changed":   func(b *bucket, d abi.Digest) { b.blobs[d][5] ^= 1 },
		"truncated": func(b *bucket, d abi.Digest) { b.blobs[d] = b.blobs[d][:500] },
		"gone":      func(b *bucket, d abi.Digest) { delete(b.blobs, d) },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 2, five()[:2], func(t *testing.T, w *world) {
				m := w.nodes[0]
				b := m.withBucket()
				for i := range 5 { // the disk has room for three
					if _, err := m.publish(content(i, 1000)); err != nil {
						t.Fatal(err)
					}
				}
				pass(5 * time.Minute)
				var data []byte
				for i := range 5 {
					if one := content(i, 1000); !m.has(one) {
						data = one
					}
				}
				d := abi.SumDigest(data)
				if b.get(d) == nil {
					t.Fatal("no blob is in the bucket alone")
				}
				spoil(b, d)
				if err := read(m, data); err != nil {
					t.Fatal(err)
				}
				pass(5 * time.Minute)
				if !bytes.Equal(b.get(d), data) {
					t.Error("the bucket did not get the good copy")
				}
			})
		})
	}
}

// TestColdIsWrong damages and loses what is in the bucket: readers get the right bytes, and the
// bucket gets them again.
func TestColdIsWrong(t *testing.T) {
	inWorld(t, 2, five()[:2], func(t *testing.T, w *world) {
		m := w.nodes[0]
		b := m.withBucket()
		var all [][]byte
		for i := range 10 {
			all = append(all, content(i, 1000))
			if _, err := m.publish(all[i]); err != nil {
				t.Fatal(err)
			}
		}
		pass(5 * time.Minute)
		for i, data := range all {
			if d := abi.SumDigest(data); i%2 == 0 {
				b.blobs[d][5] ^= 1
			} else {
				delete(b.blobs, d)
			}
		}
		// What is still on the disk at first is only read from the bucket later. The bucket is
		// listed again once a day.
		for range 2 {
			for _, data := range all {
				if err := read(m, data); err != nil {
					t.Fatal(err)
				}
			}
			pass(25 * time.Hour)
		}
		for i, data := range all {
			if !bytes.Equal(b.get(abi.SumDigest(data)), data) {
				t.Errorf("blob %d in the bucket is still wrong", i)
			}
		}
	})
}
