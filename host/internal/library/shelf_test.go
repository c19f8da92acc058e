package library_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	shelf "github.com/cerberus-host/cerberus/host/internal/library"
	"github.com/cerberus-host/cerberus/library"
)

// blobs are those of a test's collections.
type blobs struct {
	mu    sync.Mutex
	known map[abi.Digest][]byte
}

var errUnknown = errors.New("unknown")

func (b *blobs) put(data []byte) abi.Digest {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.known == nil {
		b.known = map[abi.Digest][]byte{}
	}
	d := abi.SumDigest(data)
	b.known[d] = data
	return d
}

// ReadAll implements library.Blobs.
func (b *blobs) ReadAll(_ context.Context, d abi.Digest, _ int64) ([]byte, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if data, ok := b.known[d]; ok {
		return data, nil
	}
	return nil, errUnknown
}

// ReadRange implements library.Blobs. It returns less than was asked for, as a node may.
func (b *blobs) ReadRange(
	ctx context.Context, d abi.Digest, from int64, limit int,
) ([]byte, error) {
	data, err := b.ReadAll(ctx, d, 0)
	if err != nil || from >= int64(len(data)) {
		return nil, err
	}
	return data[from:min(from+int64(limit), from+1000, int64(len(data)))], nil
}

// collection puts a small collection among the blobs and returns its header.
func (b *blobs) collection(t *testing.T, name string) *library.Header {
	t.Helper()
	c, err := library.Build(t.Context(), []library.Passage{
		{Title: "Bread", Source: "bread.txt", Text: "Knead the dough of " + name + " for ten minutes."},
		{Title: "Trains", Source: "trains.txt", Text: "The train leaves from platform 4."},
	}, library.Options{Name: name})
	if err != nil {
		t.Fatal(err)
	}
	for i := range c.Header.Blobs() {
		data, err := c.Blob(i)
		if err != nil {
			t.Fatal(err)
		}
		b.put(data)
	}
	b.put([]byte(c.Header.Text()))
	return c.Header
}

func tableBytes(h *library.Header) int64 {
	return h.SearchShape().TableBytes() + h.FetchShape().TableBytes()
}

// TestMemory: collections stay within the limit. What was replaced gives way at once, others when
// nobody asked for ten minutes.
func TestMemory(t *testing.T) {
	b := &blobs{}
	var list []abi.Digest
	var room int64
	for i := range 3 {
		h := b.collection(t, fmt.Sprint("c", i))
		list = append(list, h.Digest())
		room = max(room, 2*tableBytes(h))
	}
	now := time.Unix(1_800_000_000, 0)
	s := shelf.New(shelf.Config{
		Blobs: b, MemoryBytesMax: room, Now: func() time.Time { return now },
	})
	defer s.Close()
	ready := func(i int, want error) {
		t.Helper()
		if err := s.Ready(t.Context(), list[i]); !errors.Is(err, want) {
			t.Fatalf("collection %d: %v, want %v", i, err, want)
		}
	}
	held := func(want ...int) {
		t.Helper()
		got := s.Held()
		for _, i := range want {
			if !slices.Contains(got, list[i]) {
				t.Errorf("collection %d is gone", i)
			}
		}
		if len(got) != len(want) {
			t.Errorf("%d collections are there, want %d", len(got), len(want))
		}
	}
	ready(0, nil)
	ready(1, nil)
	ready(2, shelf.ErrMemory)
	s.Replaced(list[1])
	ready(2, nil)
	held(0, 2)
	now = now.Add(shelf.IdleMin)
	ready(2, nil)
	ready(1, nil)
	held(1, 2)
	s.Drop(list[1])
	held(2)
	small := shelf.New(shelf.Config{Blobs: b, MemoryBytesMax: 1, Now: time.Now})
	defer small.Close()
	if err := small.Ready(t.Context(), list[0]); !errors.Is(err, shelf.ErrMemory) {
		t.Errorf("without memory: %v", err)
	}
}

// TestRefused: a header whose parts are others, in any way, is never answered for.
func TestRefused(t *testing.T) {
	b := &blobs{}
	good, other := b.collection(t, "good"), b.collection(t, "other")
	change := func(d abi.Digest) abi.Digest {
		data := bytes.Clone(b.known[d])
		data[len(data)/2] ^= 1
		return b.put(data)
	}
	s := shelf.New(shelf.Config{Blobs: b, MemoryBytesMax: 1 << 30, Now: time.Now})
	defer s.Close()
	for name, forge := range map[string]func(*library.Header){
		"vectors":          func(h *library.Header) { h.Vectors = []abi.Digest{change(h.Vectors[0])} },
		"texts":            func(h *library.Header) { h.Texts = []abi.Digest{change(h.Texts[0])} },
		"index":            func(h *library.Header) { h.Index = change(h.Index) },
		"hints":            func(h *library.Header) { h.Hints = change(h.Hints) },
		"another's hints":  func(h *library.Header) { h.Hints = other.Hints },
		"another's texts":  func(h *library.Header) { h.Texts = other.Texts },
		"another's vector": func(h *library.Header) { h.Vectors = []abi.Digest{h.Index} },
	} {
		h := *good
		forge(&h)
		if err := s.Ready(t.Context(), b.put([]byte(h.Text()))); !errors.Is(err, shelf.ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := s.Ready(t.Context(), good.Digest()); err != nil {
		t.Error(err)
	}
	if err := s.Ready(t.Context(), b.put([]byte("no header"))); !errors.Is(err, shelf.ErrRefused) {
		t.Errorf("no header: %v", err)
	}
	if got := s.Held(); len(got) != 1 {
		t.Errorf("%d collections are in memory", len(got))
	}
}

// TestCallsPerMinute: each account has its own limit, and a new minute begins anew.
func TestCallsPerMinute(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	s := shelf.New(shelf.Config{Now: func() time.Time { return now }})
	defer s.Close()
	for range shelf.CallsPerMinuteMax {
		if err := s.Allow(abi.Address{1}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Allow(abi.Address{1}); !errors.Is(err, shelf.ErrLimit) {
		t.Errorf("one call too many: %v", err)
	}
	if err := s.Allow(abi.Address{2}); err != nil {
		t.Errorf("another account: %v", err)
	}
	now = now.Add(time.Minute)
	if err := s.Allow(abi.Address{1}); err != nil {
		t.Errorf("a minute later: %v", err)
	}
}
