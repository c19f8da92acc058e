package client

import (
	"bytes"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
)

// aheadRows has the answers to the rows that [Brain.AskRow] has asked together with an earlier one.
// A nil aheadRows has none.
type aheadRows struct {
	// asking is held during a call, so that concurrent ones do not ask the same rows.
	asking ctxmutex.Mutex

	mu sync.Mutex
	// replies have not been returned yet. asked also has the rows whose replies have.
	replies map[aheadKey]aheadReply
	asked   map[aheadKey]bool
	// waiting counts the replies by the index of their row.
	waiting map[int]int
}

// An aheadKey names a row, and how it was asked, because a caller may give a table to several
// Brains.
type aheadKey struct {
	module abi.Digest
	attest AttestMode
	row    int
}

func (b *Brain) aheadKey(row int) aheadKey { return aheadKey{b.module, b.attest, row} }

// An aheadReply has the request that it answers, because a caller may edit the row afterwards.
type aheadReply struct {
	rowReply

	request []byte
}

func newAheadRows() *aheadRows {
	return &aheadRows{
		asking: ctxmutex.New(), replies: make(map[aheadKey]aheadReply), asked: make(map[aheadKey]bool),
		waiting: make(map[int]int),
	}
}

func (a *aheadRows) put(b *Brain, table *Rows, row int, reply rowReply) {
	a.mu.Lock()
	defer a.mu.Unlock()

	key := b.aheadKey(row)
	a.replies[key] = aheadReply{reply, slices.Clone(table.List[row].Request)}
	a.asked[key] = true
	a.waiting[row]++
}

// take removes the reply to a row. It reports false unless that answers the row's present request.
func (a *aheadRows) take(b *Brain, table *Rows, row int) (rowReply, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()

	key := b.aheadKey(row)
	reply, found := a.replies[key]
	if !found {
		return rowReply{}, false
	}

	delete(a.replies, key)
	a.waiting[row]--
	return reply.rowReply, bytes.Equal(reply.request, table.List[row].Request)
}

func (a *aheadRows) wasAsked(b *Brain, row int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.asked[b.aheadKey(row)]
}

func (a *aheadRows) hasReply(b *Brain, row int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()

	_, found := a.replies[b.aheadKey(row)]
	return found
}

func (a *aheadRows) count() int {
	if a == nil {
		return 0
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.replies)
}

func (a *aheadRows) has(row int) bool {
	if a == nil {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.waiting[row] > 0
}
