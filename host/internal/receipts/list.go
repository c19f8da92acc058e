package receipts

import (
	"context"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Filter selects receipts. Its zero value selects all.
type Filter struct {
	// Viewer selects the receipts that have this address among their names or as their node. Zero
	// selects all.
	Viewer abi.Address
	// Address restricts to those that name it as client, payer, payee or owner, unless it is zero.
	Address abi.Address
	// Node and Brain restrict to one of each, unless they are zero.
	Node  abi.Address
	Brain abi.BrainID
	// FromMS and UntilMS select receipts that ended at or after FromMS and before UntilMS, in log
	// time; 0 means no bound.
	FromMS, UntilMS int64
}

func (f *Filter) match(e *receipt.Entry) bool {
	return (f.Viewer.IsZero() || e.Node == f.Viewer || e.People.Has(f.Viewer)) &&
		(f.Address.IsZero() || e.People.Has(f.Address)) &&
		(f.Node.IsZero() || e.Node == f.Node) && (f.Brain == 0 || e.Brain == f.Brain) &&
		e.EndedMS >= f.FromMS && (f.UntilMS == 0 || e.EndedMS < f.UntilMS)
}

// keys are what a page must have to have a receipt that matches.
func (f *Filter) keys() []key {
	var list []key
	for _, who := range []abi.Address{f.Viewer, f.Address, f.Node} {
		if !who.IsZero() {
			list = append(list, addressKey(who))
		}
	}
	if f.Brain != 0 {
		list = append(list, brainKey(f.Brain))
	}
	return list
}

// Numbered is a receipt with its place in the tree. The caller must not change it.
type Numbered struct {
	*receipt.Entry

	Number uint64
}

// List is an answer of [Store.List].
type List struct {
	// Receipts are the newest first.
	Receipts []Numbered
	// Next is where to go on, 0 at the end.
	Next uint64
	// Oldest is the number of the first receipt that is still there.
	Oldest uint64
}

// pagesRead bounds the sealed pages that one call reads.
const pagesRead = 8

// List returns at most limit receipts with numbers below before, the newest first.
func (s *Store) List(ctx context.Context, f Filter, before uint64, limit int) (List, error) {
	w, err := s.lookBack()
	if err != nil {
		return List{}, err
	}
	list := List{Oldest: w.oldest()}
	read := 0
	for end := min(before, w.Size); end > list.Oldest; {
		number := (end - 1) / receipt.PageLength
		first := number * receipt.PageLength
		if first < w.Sealed {
			at := w.Pages[number-w.FirstPage]
			if at.EndedMS < f.FromMS {
				return list, nil // and so did all before it
			}
			if !s.mayHave(at.Names, f.keys()) || w.after(number, f.UntilMS) {
				end = first
				continue
			}
			if read++; read > pagesRead {
				list.Next = end
				return list, nil
			}
		}
		entries, err := s.page(ctx, &w, number)
		if err != nil {
			return List{}, err
		}
		for ; end > first; end-- {
			if len(list.Receipts) == limit {
				list.Next = end
				return list, nil
			}
			e := w.dated(end-1, entries[end-1-first])
			if !f.match(e) {
				continue
			}
			// Whoever was erased finds nothing any more.
			if e = w.shown(end-1, e); f.match(e) {
				list.Receipts = append(list.Receipts, Numbered{e, end - 1})
			}
		}
	}
	return list, nil
}

// after reports whether everything in a sealed page ended at a time or after it.
func (w *where) after(number uint64, untilMS int64) bool {
	return untilMS > 0 && number > w.FirstPage && w.Pages[number-1-w.FirstPage].EndedMS >= untilMS
}

// Get returns a receipt by its number, or [ErrUnknown].
func (s *Store) Get(ctx context.Context, number uint64) (Numbered, error) {
	w, err := s.look()
	if err != nil {
		return Numbered{}, err
	}
	switch {
	case w.Size == 0:
		return Numbered{}, fmt.Errorf("%w: the cluster has no receipts yet", ErrUnknown)
	case number >= w.Size:
		return Numbered{}, fmt.Errorf("%w: the newest receipt has the number %d", ErrUnknown, w.Size-1)
	case number < w.oldest():
		return Numbered{}, fmt.Errorf("%w: receipts below %d were pruned", ErrUnknown, w.oldest())
	}
	entries, err := s.page(ctx, &w, number/receipt.PageLength)
	if err != nil {
		return Numbered{}, err
	}
	return Numbered{w.shown(number, entries[number%receipt.PageLength]), number}, nil
}

// Find returns the receipt of a task, or [ErrUnknown].
func (s *Store) Find(ctx context.Context, task abi.TaskID) (Numbered, error) {
	w, err := s.lookBack()
	if err != nil {
		return Numbered{}, err
	}
	for end := w.Size; end > w.oldest(); {
		number := (end - 1) / receipt.PageLength
		end = number * receipt.PageLength
		if end < w.Sealed && !s.mayHave(w.Pages[number-w.FirstPage].Names, []key{taskKey(task)}) {
			continue
		}
		entries, err := s.page(ctx, &w, number)
		if err != nil {
			return Numbered{}, err
		}
		for i, e := range entries {
			if e.Kind == receipt.Task && e.Task == task {
				return Numbered{w.shown(end+uint64(i), e), end + uint64(i)}, nil
			}
		}
	}
	return Numbered{}, fmt.Errorf("%w: task %s has none", ErrUnknown, task)
}

// leaves returns the hashes of a page if it is sealed, and nil otherwise.
func (s *Store) leaves(ctx context.Context, number uint64) (*receipt.Leaves, error) {
	w, err := s.look()
	if err != nil || number*receipt.PageLength >= w.Sealed {
		return nil, err
	}
	if number < w.FirstPage {
		return nil, fmt.Errorf("%w: page %d has been pruned", ErrUnknown, number)
	}
	entries, err := s.page(ctx, &w, number)
	if err != nil {
		return nil, err
	}
	leaves, leaf := &receipt.Leaves{}, make([]byte, 0, receipt.Bytes)
	for _, e := range entries {
		leaves.Add(e.Append(leaf))
	}
	return leaves, nil
}

// Hashes returns the leaf hashes of a page, one after the other. Like [Store.ProveGrowth], it
// serves one caller at a time.
func (s *Store) Hashes(ctx context.Context, page uint64) (hashes []byte, err error) {
	s.growth.Lock()
	defer s.growth.Unlock()
	w, err := s.look()
	if err != nil {
		return nil, err
	}
	if page < w.FirstPage || page*receipt.PageLength >= w.Size {
		return nil, fmt.Errorf("%w: page %d", ErrUnknown, page)
	}
	entries, err := s.page(ctx, &w, page)
	for _, e := range entries {
		hash := tlog.RecordHash(e.Append(nil))
		hashes = append(hashes, hash[:]...)
	}
	return hashes, err
}

// Prove returns the hashes from a receipt to the root of the tree of a size.
func (s *Store) Prove(ctx context.Context, number, size uint64) ([]abi.Digest, error) {
	return s.prove(ctx, number, func(v *state.View, l *receipt.Leaves) ([]abi.Digest, error) {
		return v.ProveReceipt(number, size, l)
	})
}

// ProveGrowth returns the consistency proof between the trees of sizes earlier and size. Calls are
// serialised, because any caller may request one and reading a page is slow.
func (s *Store) ProveGrowth(ctx context.Context, earlier, size uint64) ([]abi.Digest, error) {
	s.growth.Lock()
	defer s.growth.Unlock()
	if earlier%receipt.PageLength == 0 {
		return s.prove(ctx, size, func(v *state.View, _ *receipt.Leaves) ([]abi.Digest, error) {
			return v.ProveReceipts(earlier, size, nil)
		})
	}
	return s.prove(ctx, earlier, func(v *state.View, l *receipt.Leaves) ([]abi.Digest, error) {
		return v.ProveReceipts(earlier, size, l)
	})
}

// prove makes a proof with the hashes of the page that has a receipt. The page may be sealed
// between both; then it is tried again.
func (s *Store) prove(
	ctx context.Context, number uint64,
	with func(*state.View, *receipt.Leaves) ([]abi.Digest, error),
) (path []abi.Digest, err error) {
	for range 2 {
		var leaves *receipt.Leaves
		if leaves, err = s.leaves(ctx, number/receipt.PageLength); err != nil {
			return nil, err
		}
		if err = s.cfg.Log.ReadStale(func(v *state.View) (err error) {
			path, err = with(v, leaves)
			return err
		}); err == nil {
			return path, nil
		}
	}
	return nil, err
}
