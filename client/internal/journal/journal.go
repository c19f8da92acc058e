package journal

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// folder has a directory for each journal in the store. An entry's file is named by the index of
// its first row.
const folder = "tables"

// A Journal holds the entries of a table. It is safe for concurrent use. A nil Journal records
// nothing.
type Journal struct {
	env   *base.Env
	name  string
	files fileSystem
	dir   string
	// claimed is set once the store has a new digest of an answer.
	claimed atomic.Bool

	mu      sync.Mutex
	entries map[int]Entry
	// unvisited has the entries of earlier runs at whose row no block has begun.
	unvisited map[int]bool
	// sessions are those of earlier runs.
	sessions []Session
	// keySets are those that a later run must revoke if this one is killed.
	keySets []abi.Digest
}

// Open reads the journal with a name, and removes its entries before the row first. The journal
// lies in the store, or in dir unless that is empty.
func Open(env *base.Env, name, dir string, first int) (*Journal, error) {
	if !abi.ValidName(name) || !fs.ValidPath(name) || name == "." {
		return nil, fmt.Errorf("%w: %.80q is not a valid name of a journal", base.ErrUsage, name)
	}
	j := &Journal{
		env: env, name: name, files: env.Store, dir: path.Join(folder, name),
		entries: make(map[int]Entry), unvisited: make(map[int]bool),
	}

	// A journal that was begun in the store stays there.
	files, err := j.files.List(j.dir)
	if err == nil && len(files) == 0 && dir != "" {
		j.files = sharedDir(dir)
		j.dir = name
		files, err = j.files.List(j.dir)
	}
	if err != nil {
		return nil, err
	}

	for _, file := range files {
		name := path.Base(file)
		if set, err := abi.ParseDigest(strings.Replace(name, "keys-", "sha256:", 1)); err == nil {
			j.keySets = append(j.keySets, set)
		}
		if index, err := strconv.Atoi(name); err == nil {
			if err := j.load(index, file); err != nil {
				return nil, err
			}
		}
	}

	j.Forget(first)
	return j, nil
}

// load reads the entry of an earlier run.
func (j *Journal) load(index int, file string) error {
	text, err := j.files.Read(file)
	if err != nil {
		return err
	}

	var e Entry
	valid := json.Unmarshal(text, &e) == nil && e.valid()
	if dir, shared := j.files.(sharedDir); shared {
		// Others may write there. Without a question, an entry could choose the key for any rows.
		valid = valid && (e.Member.IsZero() || !e.Question.IsZero())
		file = dir.path(file)
	}
	if !valid {
		return fmt.Errorf("%w: %s is corrupt; remove it, and its rows are paid for again", base.ErrStore,
			file)
	}

	if e.Salt != nil {
		e.Nonce = j.deriveNonce(index, &e)
	} else {
		e.Store = hideStoreID(e.Store)
	}

	j.sessions = append(j.sessions, e.Sessions...)
	e.Sessions = nil
	j.entries[index] = e
	j.unvisited[index] = true
	return nil
}

// IsShared reports whether the journal lies outside the store, where others may write.
func (j *Journal) IsShared() bool {
	if j == nil {
		return false
	}
	_, shared := j.files.(sharedDir)
	return shared
}

// TakeSessions returns the sessions of earlier runs, once.
func (j *Journal) TakeSessions() []Session {
	if j == nil {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()

	sessions := j.sessions
	j.sessions = nil
	return sessions
}

// Find looks for the entry that begins at the first of some rows, whose indices the function gives.
// It reports true if there is one with no more than those rows, and returns its size. Otherwise it
// returns the number of rows before the next entry, and any entry that has too many.
func (j *Journal) Find(rows int, index func(i int) int) (e Entry, n int, found bool) {
	if j == nil {
		return e, rows, false
	}
	j.mu.Lock()
	defer j.mu.Unlock()

	e, found = j.entries[index(0)]
	delete(j.unvisited, index(0))
	if found && e.Size <= rows {
		return e, e.Size, true
	}

	n = 1
	for n < rows && j.entries[index(n)].Size == 0 {
		n++
	}
	return e, n, false
}

// SizeAt returns the number of rows of the entry that begins at a row, or 0.
func (j *Journal) SizeAt(index int) int {
	if j == nil {
		return 0
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.entries[index].Size
}

// Skipped returns the payments of an entry at a delivered row that no block has looked up, because
// a change of the input has moved the blocks' boundaries. It warns of them.
func (j *Journal) Skipped(ctx context.Context, index int) (questions int, price typed.Amount) {
	if j == nil {
		return 0, 0
	}
	j.mu.Lock()
	e, unvisited := j.entries[index], j.unvisited[index]
	j.mu.Unlock()

	if !unvisited {
		return 0, 0
	}
	if e.Member.IsZero() {
		return e.Lost, e.LostPrice // The earlier run has warned of these.
	}

	j.env.Emit(ctx, PayAgain(e.Size, index, "the input has changed"))
	return e.Lost + e.Questions(), e.LostPrice + e.Amount()
}

// Questions returns the number of questions that were sent in blocks with, or without, controls.
func (j *Journal) Questions(controls bool) (n int) {
	j.mu.Lock()
	defer j.mu.Unlock()

	for _, e := range j.entries {
		if !e.Member.IsZero() && (e.Controls > 0) == controls {
			n += e.Questions()
		}
	}
	return n
}

// Write stores the entry that begins at a row. It is durable when Write returns.
func (j *Journal) Write(index int, e Entry) error {
	if j == nil {
		return nil
	}

	stored := e
	if e.Salt != nil {
		stored.Nonce = nil
	}
	text, err := json.Marshal(stored)
	if err != nil {
		return fmt.Errorf("encode a journal entry: %w", err)
	}

	j.mu.Lock()
	j.entries[index] = e
	delete(j.unvisited, index)
	j.mu.Unlock()

	return j.files.Write(j.entryFile(index), text)
}

// Forget removes the entries that begin before a row. The next run removes any file that stays.
func (j *Journal) Forget(before int) {
	if j == nil {
		return
	}

	var done []int
	j.mu.Lock()
	for index := range j.entries {
		if index < before {
			delete(j.entries, index)
			done = append(done, index)
		}
	}
	j.mu.Unlock()

	slices.Sort(done)
	for _, index := range done {
		_ = j.files.Remove(j.entryFile(index))
	}
}

// KeySets returns the key sets that the journal records.
func (j *Journal) KeySets() []abi.Digest {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.keySets)
}

// AddKeySet records a key set before its upload, and forgets those that are no longer live.
func (j *Journal) AddKeySet(set abi.Digest, live func(abi.Digest) bool) error {
	if j == nil {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()

	if slices.Contains(j.keySets, set) {
		return nil
	}
	j.keySets = slices.DeleteFunc(j.keySets, func(old abi.Digest) bool {
		return !live(old) && j.files.Remove(j.keySetFile(old)) == nil
	})

	j.keySets = append(j.keySets, set)
	return j.files.Write(j.keySetFile(set), nil)
}

// Close removes the journal if it has no entries, and the digests of expired ones from the store.
// No other call may be in progress.
func (j *Journal) Close() {
	if j == nil {
		return
	}
	if j.claimed.Load() {
		j.sweepAnswers()
	}
	if len(j.entries) > 0 {
		return
	}

	for _, set := range j.keySets {
		_ = j.files.Remove(j.keySetFile(set))
	}
	_ = j.files.Remove(j.dir)
}

func (j *Journal) entryFile(index int) string { return path.Join(j.dir, strconv.Itoa(index)) }

func (j *Journal) keySetFile(set abi.Digest) string {
	return fmt.Sprintf("%s/keys-%x", j.dir, set[:])
}
