package sim

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// ErrDiverged is returned when logs contradict each other.
var ErrDiverged = errors.New("logs diverged")

// errGap is returned when an entry was gone before the auditor saw it.
var errGap = errors.New("an entry was never seen")

// place names an entry: what stands there must be the same in every log.
type place struct {
	index raftstore.LogIndex
	term  uint64
}

// noted is an entry that was seen, and the term of the one before it, 0 where that was not.
type noted struct {
	value    []byte
	commands []byte
	before   uint64
}

// Auditor compares the logs on the disks of a cluster. Because it remembers every entry, it can
// also tell the whole story afterwards, when the disks hold only the end of it. One goroutine
// uses it.
type Auditor struct {
	entries map[place]noted
	// seen is each log as it was at the last look.
	seen map[*Disk]table
}

// NewAuditor returns an auditor who has seen nothing.
func NewAuditor() *Auditor {
	return &Auditor{entries: make(map[place]noted), seen: make(map[*Disk]table)}
}

// Look reads the new entries of the log on a disk, or in its cache. It returns ErrDiverged if
// another log had a different entry in the same place, or before it: that is raft's log matching
// property. Entries whose checksum is wrong are skipped; they are for the node to find.
func (a *Auditor) Look(d *Disk) error {
	d.mu.Lock()
	var log table
	if d.cached != nil {
		log = d.cached.tables[raftstore.TableLog]
	}
	d.mu.Unlock()
	old := a.seen[d]
	a.seen[d] = log
	for i := fresh(old, log); i < len(log); i++ {
		e, err := raftstore.ParseEntry(log[i].key, log[i].value)
		if err != nil {
			continue
		}
		var before uint64
		if i > 0 {
			if b, err := raftstore.ParseEntry(log[i-1].key, log[i-1].value); err == nil {
				before = b.Term
			}
		}
		if err := a.note(e, log[i].value, before); err != nil {
			return err
		}
	}
	return nil
}

// fresh returns where a log begins to differ from how it was. Values are shared between images
// of a table, so that looking at where they lie is enough.
func fresh(old, log table) int {
	if len(old) == 0 || len(log) == 0 {
		return 0
	}
	from, ok := old.find(log[0].key)
	if !ok {
		return 0
	}
	i := 0
	for i < len(log) && from+i < len(old) && same(log[i].value, old[from+i].value) {
		i++
	}
	return i
}

func same(a, b []byte) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

func (a *Auditor) note(e raftstore.Entry, value []byte, before uint64) error {
	at := place{e.Index, e.Term}
	known, ok := a.entries[at]
	switch {
	case !ok:
		a.entries[at] = noted{value, e.Commands, before}
		return nil
	case !bytes.Equal(known.value, value):
		return fmt.Errorf("%w: two different entries at index %d of term %d", ErrDiverged, e.Index,
			e.Term)
	case before != 0 && known.before != 0 && before != known.before:
		return fmt.Errorf("%w: entry %d of term %d is preceded by terms %d and %d", ErrDiverged,
			e.Index, e.Term, before, known.before)
	case known.before == 0 && before != 0:
		known.before = before
		a.entries[at] = known
	}
	return nil
}

// Replay applies the log that ends with the last entry of a disk, from its beginning, to a
// state of its own. Every entry up to there must be committed. After each entry with commands
// it calls visit with them and their responses; an error of visit ends the replay.
func (a *Auditor) Replay(d *Disk, visit func(s *state.State, commands [][]byte,
	responses []state.Response) error,
) error {
	log := a.seen[d]
	if len(log) == 0 {
		return errGap
	}
	last, err := raftstore.ParseEntry(log[len(log)-1].key, log[len(log)-1].value)
	if err != nil {
		return err
	}
	terms := make([]uint64, last.Index+1)
	term := last.Term
	for i := last.Index; i > 0; i-- {
		e, ok := a.entries[place{i, term}]
		if !ok || (e.before == 0 && i > 1) {
			return fmt.Errorf("%w: at %d of term %d", errGap, i, term)
		}
		terms[i], term = term, e.before
	}
	s := state.New()
	for i := raftstore.LogIndex(1); i <= last.Index; i++ {
		e := a.entries[place{i, terms[i]}]
		if e.commands == nil {
			continue
		}
		responses, _ := s.ApplyEntry(uint64(i), e.commands)
		if err := visit(s, state.SplitCommands(e.commands), responses); err != nil {
			return fmt.Errorf("entry %d: %w", i, err)
		}
	}
	return nil
}
