package receipts

import (
	"context"
	"maps"
	"math/bits"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	dayMS = 24 * 60 * 60 * 1000
	// slotMS is the step in which what is older than a day is forgotten.
	slotMS = 15 * 60 * 1000
	// latencyBits is how many leading bits of a latency count: it is at most 1.6 % too low.
	latencyBits = 7
)

// Figures count the tasks that ended within the last 24 hours, to a quarter of an hour.
type Figures struct {
	Tasks, Done, Proven uint64
	// LatencyMedianMS and LatencyP95MS are from asking to the result, to 2 %.
	LatencyMedianMS, LatencyP95MS int64
	// Refunds counts the refunds by reason.
	Refunds map[receipt.Refund]uint64
}

// figures counts by slots of time.
type figures struct {
	mu sync.Mutex
	// next is the number of the first receipt that is not counted; it is known from begun on.
	next  uint64
	begun bool
	slots map[int64]map[abi.BrainID]*tally
	// rewinds is how often log time had been set back when counting began.
	rewinds int
}

type tally struct {
	tasks, done, proven uint64
	latencies           map[int64]uint64
	refunds             map[receipt.Refund]uint64
}

func newFigures() figures { return figures{slots: map[int64]map[abi.BrainID]*tally{}} }

// add counts a receipt.
func (f *figures) add(e *receipt.Entry) {
	if e.Kind != receipt.Task {
		return
	}
	slot := f.slots[e.EndedMS/slotMS]
	if slot == nil {
		slot = map[abi.BrainID]*tally{}
		f.slots[e.EndedMS/slotMS] = slot
	}
	t := slot[e.Brain]
	if t == nil {
		t = newTally()
		slot[e.Brain] = t
	}
	t.tasks++
	if e.Proven {
		t.proven++
	}
	if e.Done {
		t.done++
		t.latencies[rounded(e.AnsweredMS-e.AskedMS)]++
	}
	if e.Refund != 0 {
		t.refunds[e.Refund]++
	}
}

// rounded leaves the leading bits of a latency.
func rounded(ms int64) int64 {
	drop := max(0, bits.Len64(uint64(max(ms, 0)))-latencyBits)
	return max(ms, 0) >> drop << drop
}

// follow counts what has ended since the last time. Unless sealed is set it reads no blobs, and
// leaves the rest for later while there is something to count in them.
func (s *Store) follow(ctx context.Context, sealed bool) error {
	w, err := s.look()
	if err != nil {
		return err
	}
	nowMS := max(w.nowMS, s.cfg.Now().UnixMilli())
	for {
		at := s.figures.advance(&w, nowMS)
		if at >= w.Size || (!sealed && at < w.Sealed) {
			return nil
		}
		entries, err := s.page(ctx, &w, at/receipt.PageLength)
		if err != nil {
			s.figures.skip(at)
			return err
		}
		s.figures.addAll(&w, at, entries[at%receipt.PageLength:], nowMS)
	}
}

// advance drops counts older than a day and returns the number of the next receipt to count.
func (f *figures) advance(w *where, nowMS int64) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	// Counting begins again after a restore, and after log time was set back.
	if !f.begun || f.next > w.Size || f.rewinds != len(w.rewinds) {
		f.rewinds = len(w.rewinds)
		f.begun, f.slots, f.next = true, map[int64]map[abi.BrainID]*tally{}, w.since(nowMS-dayMS)
	}
	for slot := range f.slots {
		if (slot+1)*slotMS <= nowMS-dayMS {
			delete(f.slots, slot)
		}
	}
	f.next = max(f.next, w.oldest())
	return f.next
}

// addAll counts receipts from a number on, unless somebody did meanwhile.
func (f *figures) addAll(w *where, number uint64, entries []*receipt.Entry, nowMS int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.next != number {
		return
	}
	f.next += uint64(len(entries))
	for i, e := range entries {
		if e = w.dated(number+uint64(i), e); e.EndedMS > nowMS-dayMS {
			f.add(e)
		}
	}
}

// skip leaves out the rest of a page that cannot be read.
func (f *figures) skip(number uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.next == number {
		f.next = (number/receipt.PageLength + 1) * receipt.PageLength
	}
}

// since returns the number of the first receipt of the pages that end after a time.
func (w *where) since(ms int64) uint64 {
	i := slices.IndexFunc(w.Pages, func(p state.Page) bool { return p.EndedMS > ms })
	if i < 0 {
		return w.Sealed
	}
	return (w.FirstPage + uint64(i)) * receipt.PageLength
}

// Figures returns the figures of each Brain that had a task, and those of all together under 0.
func (s *Store) Figures(ctx context.Context) map[abi.BrainID]Figures {
	s.warn(ctx, "counting receipts failed", s.follow(ctx, false))
	f := &s.figures
	f.mu.Lock()
	defer f.mu.Unlock()
	sums := map[abi.BrainID]*tally{0: newTally()}
	for _, slot := range f.slots {
		for brain, t := range slot {
			if sums[brain] == nil {
				sums[brain] = newTally()
			}
			sums[brain].merge(t)
			sums[0].merge(t)
		}
	}
	all := make(map[abi.BrainID]Figures, len(sums))
	for brain, t := range sums {
		all[brain] = t.figures()
	}
	return all
}

func newTally() *tally {
	return &tally{latencies: map[int64]uint64{}, refunds: map[receipt.Refund]uint64{}}
}

func (t *tally) merge(more *tally) {
	t.tasks, t.done, t.proven = t.tasks+more.tasks, t.done+more.done, t.proven+more.proven
	for ms, n := range more.latencies {
		t.latencies[ms] += n
	}
	for why, n := range more.refunds {
		t.refunds[why] += n
	}
}

func (t *tally) figures() Figures {
	return Figures{
		Tasks: t.tasks, Done: t.done, Proven: t.proven, Refunds: t.refunds,
		LatencyMedianMS: t.latency(50), LatencyP95MS: t.latency(95),
	}
}

// latency returns what so many of a hundred results took at most; 0 without results.
func (t *tally) latency(percent uint64) int64 {
	wanted := (t.done*percent + 99) / 100
	for _, ms := range slices.Sorted(maps.Keys(t.latencies)) {
		if n := t.latencies[ms]; n >= wanted {
			return ms
		}
		wanted -= t.latencies[ms]
	}
	return 0
}
