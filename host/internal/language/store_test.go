package language

import (
	"bytes"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/internal/language/mask"
)

func TestLoadStopsAtTheMemoryLimit(t *testing.T) {
	w := new(world)
	model := w.add(small, small, small)
	s := w.serve(t, 3*small.NodeBytes()-1, Limits{})
	if n, err := s.Load(t.Context(), model, 0, 3); n != 2 || err != nil {
		t.Errorf("loaded %d: %v", n, err)
	}
	_, err := s.Load(t.Context(), model, 2, 1)
	if want(t, err, ErrMemory); !strings.Contains(err.Error(), "--language-memory-bytes") {
		t.Error(err)
	}
	want(t, dial(t, s).call(header(1, 2, 1), []byte{0}, []byte{0}), ErrMemory)
	if w.spent.Load() != 0 || s.Stats().LoadedBytes != 2*small.NodeBytes() {
		t.Errorf("spent %d, %+v", w.spent.Load(), s.Stats())
	}
	_, err = s.Load(t.Context(), model, 2, 2)
	want(t, err, ErrCall)
}

func TestOnlyIdleMatricesAreEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := new(world)
		a, b, c := w.add(small), w.add(small), w.add(small)
		huge := w.add(mask.Shape{Rows: 1024, Cols: 32})
		s := w.serve(t, 2*small.NodeBytes(), Limits{})
		load := func(m *Model, target error) (read bool) {
			t.Helper()
			before := w.reads.Load()
			_, err := s.Load(t.Context(), m, 0, 1)
			want(t, err, target)
			return w.reads.Load() > before
		}
		load(b, nil)
		pass(time.Second)
		load(a, nil)
		load(c, ErrMemory)
		pass(EvictAfter)
		load(huge, ErrMemory)
		load(c, nil)
		if load(a, nil) {
			t.Error("the matrix that was used last was evicted")
		}
		// A call in progress keeps a, however long it takes.
		dial(t, s).Write(frame(header(1, 0, 1), nil))
		pass(EvictAfter)
		load(c, nil)
		load(b, ErrMemory)
	})
}

func TestConcurrentLoadsShareAMatrix(t *testing.T) {
	w := new(world)
	model := w.add(small, small)
	s := w.serve(t, 1<<30, Limits{})
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			if n, err := s.Load(t.Context(), model, 0, 2); n != 2 {
				t.Errorf("loaded %d: %v", n, err)
			}
		})
	}
	if group.Wait(); s.Stats().LoadedBytes != 2*small.NodeBytes() {
		t.Errorf("%+v", s.Stats())
	}
}

func TestFailedLoadKeepsNoMemory(t *testing.T) {
	w := new(world)
	model := w.add(small)
	delete(w.blobs, model.Manifest.Model.Parts[0].Digest)
	s := w.serve(t, 1<<30, Limits{})
	_, err := s.Load(t.Context(), model, 0, 1)
	if want(t, err, ErrPart); s.Stats().LoadedBytes != 0 {
		t.Errorf("%+v", s.Stats())
	}
}

func TestCheck(t *testing.T) {
	w := new(world)
	shape := mask.Shape{Rows: 300, Cols: 4096} // more than one chunk
	model := w.add(small, shape)
	want(t, model.Check(t.Context(), w.read), nil)

	last := &model.Manifest.Model.Parts[len(model.Manifest.Model.Parts)-1]
	last.Bytes++
	want(t, model.Check(t.Context(), w.read), ErrPart)
	last.Bytes--

	copy(w.rows(model, 1)[(shape.Rows-1)*shape.Cols:], bytes.Repeat([]byte{0x80}, shape.Cols))
	err := model.Check(t.Context(), w.read)
	if want(t, err, mask.ErrLongRow); !strings.Contains(err.Error(), `row 299 of tensor "m1"`) {
		t.Error(err)
	}
}
