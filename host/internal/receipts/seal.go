package receipts

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// lookInterval is how often full pages and erased names are looked for. At a million tasks a day
// there is a page every 23 minutes.
const lookInterval = 10 * time.Second

// Run seals full pages, takes erased names out of sealed ones, and keeps the index, until ctx ends.
func (s *Store) Run(ctx context.Context) {
	tick := time.NewTicker(lookInterval)
	defer tick.Stop()
	for {
		if s.cfg.Log.Leading() {
			s.warn(ctx, "storing full receipt pages failed", s.Seal(ctx))
			s.warn(ctx, "erasing names from old receipts failed", s.Erase(ctx))
		}
		s.warn(ctx, "indexing old receipts failed", s.Index(ctx))
		s.warn(ctx, "counting old receipts failed", s.follow(ctx, true))
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// warn says what goes wrong, and not again as long as it is the same.
func (s *Store) warn(ctx context.Context, what string, err error) {
	if ctx.Err() != nil || logbook.IsTransient(err) {
		return
	}
	text := ""
	if err != nil {
		text = err.Error()
	}
	if before, _ := s.warned.Swap(what, text); text != "" && before != text {
		s.cfg.Messages.WarnContext(ctx, what, "error", err)
	}
}

// Seal makes blobs of the full pages that the state has, and has the state let go of them. Only the
// leader does.
func (s *Store) Seal(ctx context.Context) error {
	for {
		w, err := s.look()
		if err != nil || len(w.open) < receipt.PageLength {
			return err
		}
		number, entries := w.Sealed/receipt.PageLength, w.open[:receipt.PageLength]
		receipts, err := s.cfg.Keep(ctx, receipt.AppendPage(nil, number, entries))
		if err != nil {
			return err
		}
		names, err := s.cfg.Keep(ctx, receipt.AppendPageNames(nil, number, entries))
		if err != nil {
			return err
		}
		err = s.cfg.Log.SealPage(ctx, &raftlogv1.SealPage{
			Page: number, ReceiptsDigest: receipts[:], NamesDigest: names[:],
		})
		// Somebody was erased meanwhile, or another leader was faster: the next look shows it.
		if err != nil && !errors.Is(err, &state.Error{Code: state.CodePageMismatch}) {
			return err
		}
		s.cfg.Messages.InfoContext(ctx, "sealed a full page of receipts", "page", number)
	}
}

// Erase takes the names that were erased out of the sealed pages. Only the leader does.
func (s *Store) Erase(ctx context.Context) error {
	w, err := s.look()
	if err != nil {
		return err
	}
	w.Pages = slices.Clone(w.Pages) // eraseFrom changes them
	for who, before := range w.Erased {
		for i := range w.Pages {
			if number := w.FirstPage + uint64(i); number*receipt.PageLength < before {
				if err := s.eraseFrom(ctx, &w, number, who); err != nil {
					return err
				}
			}
		}
		if err := s.cfg.Log.EraseNames(ctx, &raftlogv1.EraseNames{
			Address: who[:], DoneBefore: before,
		}); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) eraseFrom(ctx context.Context, w *where, number uint64, who abi.Address) error {
	at := &w.Pages[number-w.FirstPage]
	if !s.mayHave(at.Names, []key{addressKey(who)}) {
		return nil
	}
	entries, err := s.page(ctx, w, number)
	if err != nil {
		return err
	}
	next, changed := make([]*receipt.Entry, len(entries)), false
	for i, e := range entries {
		if next[i] = e; e.People.Has(who) {
			next[i] = &receipt.Entry{Receipt: e.Receipt, People: e.People.Erase(who)}
			changed = true
		}
	}
	if !changed {
		return nil
	}
	names, err := s.cfg.Keep(ctx, receipt.AppendPageNames(nil, number, next))
	if err != nil {
		return err
	}
	err = s.cfg.Log.ReplaceNames(ctx, &raftlogv1.ReplaceNames{
		Page: number, OldDigest: at.Names[:], NewDigest: names[:],
	})
	if err == nil {
		at.Names = names // for the next name
	}
	return err
}
