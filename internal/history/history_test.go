package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// books are receipts of which one may have been changed.
type books struct {
	tree   receipt.Tree
	leaves [][]byte
}

func newBooks(size, changed uint64) *books {
	b := new(books)
	for i := range size {
		b.leaves = append(b.leaves, fmt.Append(nil, i, i == changed))
		b.tree.Add(b.leaves[i])
	}
	return b
}

func (b *books) history(size uint64) *History {
	h := &History{Checkpoint: receipt.Checkpoint{Size: size}}
	h.Root, _ = b.tree.Root(size)
	for _, leaf := range b.leaves[:size] {
		hash := tlog.RecordHash(leaf)
		h.file.Hashes = append(h.file.Hashes, hash[:]...)
	}
	return h
}

func (b *books) check(h *History, number, size uint64) error {
	path, _ := b.tree.Prove(number, size, nil)
	return h.Check(&receipt.Proof{Number: number, Leaf: b.leaves[number], Path: path},
		&receipt.Checkpoint{Size: size})
}

// TestEveryFork checks every receipt of every small tree against every checkpoint. The proofs come
// from package tlog.
func TestEveryFork(t *testing.T) {
	const most = 14
	honest := newBooks(most, most)
	for n := uint64(1); n <= most; n++ {
		h := honest.history(n)
		for changed := range uint64(most + 1) {
			other := newBooks(most, changed)
			for m := uint64(1); m <= most; m++ {
				forked := changed < min(m, n)
				if err := h.Extends(&other.history(m).Checkpoint); m <= n && (err != nil) != forked {
					t.Fatalf("%d after %d with %d changed: %v", n, m, changed, err)
				}
				for i := range m {
					err := other.check(h, i, m)
					if errors.Is(err, ErrFork) && !forked || err == nil && forked && (changed <= i || m <= n) ||
						errors.Is(err, ErrUndecided) && i <= n {
						t.Fatalf("receipt %d of %d with %d changed, against %d: %v", i, m, changed, n, err)
					}
				}
			}
		}
	}
}

func TestPageRoots(t *testing.T) {
	const page, size = receipt.PageLength, receipt.PageLength + 3
	b := newBooks(size, size)
	h := b.history(size)
	h.first, h.file.Roots = page, b.history(page).Root[:]
	h.file.Hashes = h.file.Hashes[page*tlog.HashSize:]
	for i, c := range [][2]error{
		{h.Extends(&h.Checkpoint), nil},
		{b.check(h, 5, page+1), nil},
		{b.check(h, page+1, size), nil},
		{b.check(h, 5, 6), ErrUndecided},
		{h.Extends(&b.history(6).Checkpoint), ErrUndecided},
		{newBooks(size, 5).check(h, 5, size), ErrFork},
		{h.Extends(&receipt.Checkpoint{AtMS: 2 * clockSkewMS}), ErrFork}, // it has shrunk
	} {
		if !errors.Is(c[0], c[1]) {
			t.Errorf("case %d: got %v, want %v", i, c[0], c[1])
		}
	}
	if h.Extends(&receipt.Checkpoint{Cluster: "other"}) == nil {
		t.Error("a checkpoint of another cluster passed")
	}
}

func FuzzParse(f *testing.F) {
	sample, err := os.ReadFile("testdata/version1.json")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(sample)
	for name, change := range map[string]func(*File){
		"a changed hash": func(x *File) { x.Hashes[0]++ },
		"a missing hash": func(x *File) { x.Hashes = x.Hashes[1:] },
		"no signature":   func(x *File) { x.Signatures = nil },
	} {
		h, err := Parse(sample)
		if err != nil {
			f.Fatal(err)
		}
		change(&h.file)
		data, err := json.Marshal(h.file)
		if _, invalid := Parse(data); err != nil || invalid == nil {
			f.Errorf("a file with %s passed: %v", name, err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if h, err := Parse(data); err == nil && h.Extends(&h.Checkpoint) != nil {
			t.Error("a history does not extend itself")
		}
	})
}
