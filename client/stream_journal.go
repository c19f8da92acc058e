package client

import (
	"encoding/json"
	"fmt"
	"io"
	"path"
	"strconv"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// journalFolder has a directory for each [Stream.Journal], with a file for each entry that is named
// by the index of its first row.
const journalFolder = "tables"

// A journalEntry records a task or a block that may have been paid for. It has no secret.
type journalEntry struct {
	// Nonce makes the encryption repeatable: see [Brain.randomFor].
	Nonce []byte `json:"nonce"`
	// Size is the number of rows in the inputs.
	Size int `json:"size"`
	// Member, if not zero, may have counted the answer. Rows is that of the call, and Price is that of
	// each of its questions.
	Member abi.Address `json:"member,omitzero"`
	Rows   int         `json:"rows,omitempty"`
	Price  string      `json:"price,omitempty"`
	// Sessions may still be open, and hold the account's credit.
	Sessions []journalSession `json:"sessions,omitempty"`
}

type journalSession struct {
	Member  abi.Address `json:"member"`
	Use     memberUse   `json:"use"`
	ID      []byte      `json:"id"`
	Expires uint64      `json:"expires"`
}

// A journal holds the entries of a stream. It is safe for concurrent use. A nil journal records
// nothing.
type journal struct {
	client *Client
	dir    string

	mu      sync.Mutex
	entries map[int]journalEntry
	// sessions are those of earlier runs.
	sessions []journalSession
}

// openJournal reads the entries from a row on. It returns nil if the name is empty.
func (c *Client) openJournal(name string, first int) (*journal, error) {
	if name == "" {
		return nil, nil //nolint:nilnil // A nil journal is valid.
	}
	if !abi.ValidName(name) {
		return nil, fmt.Errorf("%w: %.80q is not a valid name of a journal", ErrUsage, name)
	}
	j := &journal{client: c, dir: path.Join(journalFolder, name), entries: map[int]journalEntry{}}
	files, err := c.store.List(j.dir)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		index, err := strconv.Atoi(path.Base(file))
		if err != nil {
			continue
		}
		text, err := c.store.Read(file)
		if err != nil {
			return nil, err
		}
		var e journalEntry
		if json.Unmarshal(text, &e) != nil || !e.valid() {
			return nil, fmt.Errorf("%w: %s is corrupt; remove it, and its rows are paid for again", ErrStore,
				file)
		}
		j.sessions, e.Sessions = append(j.sessions, e.Sessions...), nil
		j.entries[index] = e
	}
	j.forget(first)
	return j, nil
}

func (e *journalEntry) valid() bool {
	for _, s := range e.Sessions {
		if s.Use < 0 || s.Use >= memberUses || len(s.ID) != typed.NonceBytes {
			return false
		}
	}
	return len(e.Nonce) == typed.NonceBytes && e.Size > 0 && e.Rows >= 0
}

// takeSessions returns the sessions of earlier runs, once.
func (j *journal) takeSessions() (sessions []journalSession) {
	if j != nil {
		sessions, j.sessions = j.sessions, nil
	}
	return sessions
}

// newEntry returns an entry that is not stored yet. Without a journal it has no nonce.
func (j *journal) newEntry(size int) (journalEntry, error) {
	e := journalEntry{Size: size}
	if j == nil {
		return e, nil
	}
	e.Nonce = make([]byte, typed.NonceBytes)
	if _, err := io.ReadFull(j.client.rand, e.Nonce); err != nil {
		return e, fmt.Errorf("generate a nonce: %w", err)
	}
	return e, nil
}

// find returns the entry that begins at the first of some rows, if it has no more than those.
// Otherwise it returns the number of rows before the next entry.
func (j *journal) find(rows []*streamRow) (e journalEntry, n int, found bool) {
	if j == nil {
		return e, len(rows), false
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if e, found = j.entries[rows[0].index]; found && e.Size <= len(rows) {
		return e, e.Size, true
	}
	for n = 1; n < len(rows) && j.entries[rows[n].index].Size == 0; {
		n++
	}
	return journalEntry{}, n, false
}

// write stores the entry that begins at a row.
func (j *journal) write(index int, e journalEntry) error {
	if j == nil {
		return nil
	}
	text, err := json.Marshal(e)
	if err != nil {
		return fmt.Errorf("encode a journal entry: %w", err)
	}
	j.mu.Lock()
	j.entries[index] = e
	j.mu.Unlock()
	return j.client.store.Write(path.Join(j.dir, strconv.Itoa(index)), text)
}

// close removes the journal's directory if it is empty.
func (j *journal) close() {
	if j != nil && len(j.entries) == 0 {
		_ = j.client.store.Remove(j.dir)
	}
}

// forget removes the entries that begin before a row. One that stays is removed by the next run.
func (j *journal) forget(before int) {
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
	for _, index := range done {
		_ = j.client.store.Remove(path.Join(j.dir, strconv.Itoa(index)))
	}
}
