package library_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	shelf "github.com/cerberus-host/cerberus/host/internal/library"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/internal/seal/list/listtest"
)

// TestListIsCheckedBeforeItIsServed checks that a node vouches for no hint or row digest that does
// not follow from the table, even if the author's header names it.
func TestListIsCheckedBeforeItIsServed(t *testing.T) {
	file, _ := listtest.Build(t, list.Options{}, list.Entry{Keys: []string{"a"}})
	b := &blobs{}
	for i := range file.Header.Blobs() {
		data, err := file.Blob(i)
		if err != nil {
			t.Fatal(err)
		}
		b.put(data)
	}
	s := shelf.New(shelf.Config{
		Blobs: b, Now: time.Now, MemoryBytesMax: 1 << 30, Patience: time.Hour,
	})
	defer s.Close()
	forge := func(d *abi.Digest) {
		data := slices.Clone(b.known[*d])
		data[0]++
		*d = b.put(data)
	}
	hint, digests := *file.Header, *file.Header
	forge(&hint.Hint)
	forge(&digests.Digests)
	collection := b.collection(t, "texts").Digest()
	for name, header := range map[string]abi.Digest{
		"forged hint": b.put([]byte(hint.Text())), "forged digests": b.put([]byte(digests.Text())),
		"library": collection,
	} {
		if err := s.ReadyList(t.Context(), header); !errors.Is(err, shelf.ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
	header := b.put([]byte(file.Header.Text()))
	questions := [][]byte{make([]byte, file.Header.Shape().QuestionBytes())}
	if _, err := s.Answer(t.Context(), header, true, questions); err != nil {
		t.Errorf("fetch: %v", err)
	}
	if _, err := s.Answer(t.Context(), header, false, questions); !errors.Is(err, shelf.ErrQuestion) {
		t.Errorf("search: %v", err)
	}
}
