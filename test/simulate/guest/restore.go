package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// backup is one that was made while clients were busy, and what was in it.
type backup struct {
	data     []byte
	books    state.Books
	receipts uint64
	nodes    []state.Node
	index    state.Index
}

// backUp makes a backup when the last fault is over and clients still ask.
func (r *run) backUp() {
	<-r.storm.Done()
	for retry.Sleep(r.busy, restPause) == nil {
		l := r.any()
		if l == nil {
			continue
		}
		var data bytes.Buffer
		ctx, stop := context.WithTimeout(l.ctx, patience)
		_, err := l.node.Backup(ctx, &data)
		stop()
		if err != nil {
			continue
		}
		s, err := readState(data.Bytes())
		if err != nil {
			r.brokenf("a backup cannot be read: %w", err)
			return
		}
		r.mu.Lock()
		v := s.View()
		r.saved = &backup{data.Bytes(), v.Books(), v.Receipts().Size, v.Nodes(), v.Index()}
		r.mu.Unlock()
		return
	}
}

// readState returns the state in a backup; see docs/FORMATS.md.
func readState(data []byte) (*state.State, error) {
	at := bytes.Index(data, []byte("CERBSTAT"))
	if at < 0 {
		return nil, errors.New("it has no state")
	}
	return state.Decode(bytes.NewReader(data[at : len(data)-32]))
}

// restore puts the cluster back to its backup, when everything else was looked at. What was open in
// it ends once more; no unit is made or lost by that, and the tree of receipts shows it.
func (r *run) restore() {
	r.mu.Lock()
	saved := r.saved
	r.mu.Unlock()
	if saved == nil {
		return
	}
	r.judge.restored.Store(true)
	var before uint64
	for done := false; !done; {
		if retry.Sleep(r.ctx, restPause) != nil {
			return
		}
		l := r.leader()
		if l == nil {
			continue
		}
		_ = l.node.ReadStale(func(v *state.View) error { before = v.Receipts().Size; return nil })
		ctx, stop := context.WithTimeout(l.ctx, patience)
		err := l.node.Restore(ctx, bytes.NewReader(saved.data), int64(len(saved.data)), false)
		stop()
		done = err == nil
	}
	r.count("backup restored")
	r.setQuota()
	r.dropLeases(saved)
	for r.restless() != "" {
		r.why = "after a restore: " + r.restless()
		r.skipWait()
		if retry.Sleep(r.ctx, restPause) != nil {
			return
		}
	}
	r.examine()
	if err := r.checkRestored(saved, before); err != nil {
		r.brokenf("after a restore: %w", err)
	}
}

// dropLeases gives back what the backup has leased: nobody works on that any more, and some nodes
// may have left since then.
func (r *run) dropLeases(saved *backup) {
	here := map[abi.Address]bool{}
	for _, l := range r.lives() {
		here[l.at.Address] = true
		var held []state.Task
		_ = l.node.ReadStale(func(v *state.View) error {
			held = v.LeasedTasks(l.at.Address)
			return nil
		})
		for i := range held {
			if fence := held[i].Current().Fence; held[i].Executing() && fence <= saved.index {
				l.fail(held[i].ID, uint64(fence))
			}
		}
	}
	for _, n := range saved.nodes {
		if !here[n.Address] {
			_, _ = ask(r.ctx, r, nil, admin, &raftlogv1.ReleaseNode{Address: n.Address[:]})
		}
	}
}

// checkRestored looks at the books of all nodes.
func (r *run) checkRestored(saved *backup, before uint64) error {
	var want abi.Digest
	for _, l := range r.lives() {
		_, sum, err := l.node.Digest()
		if err != nil {
			return err
		}
		if want.IsZero() {
			want = sum
		}
		if sum != want {
			return fmt.Errorf("%s has a different state", l.machine.Name())
		}
		if err := l.node.ReadStale(func(v *state.View) error {
			b, list := v.Books(), v.OpenReceipts()
			if b.Issued != saved.books.Issued || b.Open != heldByStudies(v) ||
				b.Free+b.Held+b.Bonded+b.Locked+b.Open+b.Validators+b.Fund+b.Burnt != b.Issued {
				return fmt.Errorf("the ledger is %+v, but the backup had %+v", b, saved.books)
			}
			if v.Level() == state.Level && (list[saved.receipts].Kind != receipt.Restore ||
				list[saved.receipts].Work != before) {
				return fmt.Errorf("no receipt names the %d of before", before)
			}
			return r.checkPools(v)
		}); err != nil {
			return err
		}
	}
	return nil
}

// restoreMax is how long the cluster may take to come to rest after a restore: some tasks wait
// until their time is over, by the clock that was furthest ahead.
const restoreMax = time.Minute
