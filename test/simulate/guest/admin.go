package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// tokenLife is how long a node may take to join.
	tokenLife = time.Hour
	// changePause is the time between two attempts at a change of the members.
	changePause = 200 * time.Millisecond
)

// replace puts a new node in the place of another one, as an administrator does whose node has
// lost its disk. The caller has taken the turn.
func (r *run) replace(old *member) {
	r.work.Go(func() {
		defer r.endTurn()
		next := r.place()
		go next.keep(nil)
		if r.join(next) && r.swap(old, next) {
			r.count("node replaced")
			r.examine()
		}
	})
}

// takeTurn lets the caller damage or replace a node, if every node has the log by now, and no
// other one is missing: raft survives the loss of fewer than half of its voters.
func (r *run) takeTurn() bool {
	select {
	case <-r.settled:
	default:
		return false
	}
	for _, m := range r.present() {
		if !m.joined() {
			return false
		}
	}
	select {
	case r.turn <- struct{}{}:
		return true
	default:
		return false
	}
}

func (r *run) endTurn() { <-r.turn }

// join lets a node into the cluster's state. It says that it has the blobs, too.
func (r *run) join(m *member) bool {
	secret := sha256.Sum256([]byte("token of " + m.at.Endpoint))
	digest := sha256.Sum256(secret[:])
	expiry := r.story.began.Add(tokenLife).UnixMilli()
	holds := &raftlogv1.HoldBlobs{Node: m.at.Address[:], Held: true}
	for kind := range raftlogv1.BlobKind(len(raftlogv1.BlobKind_name)) {
		holds.Digests = append(holds.Digests, blobOf(kind))
	}
	slices.SortFunc(holds.GetDigests(), bytes.Compare)
	return must(r, admin, &raftlogv1.AddToken{
		SecretDigest: digest[:], ExpiresMs: expiry, Voter: true, Miner: true, Validator: true,
	}) && must(r, m.at.Address, &raftlogv1.JoinNode{
		Node: m.record(), TokenSecret: secret[:],
	}) && must(r, m.at.Address, holds)
}

// swap lets a node into the group that keeps the log, and another one out.
func (r *run) swap(old, next *member) bool {
	if !r.change(func(ctx context.Context, m *raftstore.Members) error {
		return m.Add(ctx, next.at)
	}) || !r.change(func(ctx context.Context, m *raftstore.Members) error {
		return m.Remove(ctx, old.at.Address)
	}) {
		return false
	}
	close(old.gone)
	resp, ok := ask(r.ctx, r, nil, admin, &raftlogv1.RemoveNode{Address: old.at.Address[:]})
	if !ok || (resp.Code != state.CodeOK && resp.Code != state.CodeUnknownNode) {
		r.brokenf("%s cannot be removed: %w", old.machine.Name(), resp.Err())
		return false
	}
	return r.change(func(ctx context.Context, m *raftstore.Members) error {
		for _, s := range m.List() {
			switch {
			case s.Address != next.at.Address:
			case s.Voter:
				return nil // an earlier attempt was heard
			case s.Replicated > 0:
				return m.Promote(ctx, next.at.Address)
			}
		}
		return errBehind
	})
}

// errBehind is why a node gets no vote yet.
var errBehind = errors.New("the new node has not caught up")

// change repeats a change of the members on whichever node leads, until it is made.
func (r *run) change(alter func(context.Context, *raftstore.Members) error) bool {
	for retry.Sleep(r.ctx, changePause) == nil {
		l := r.leader()
		if l == nil {
			continue
		}
		ctx, stop := context.WithTimeout(l.ctx, patience)
		err := alter(ctx, l.node.Members())
		stop()
		if err == nil && l.process.Pass() == nil {
			return true
		}
		r.story.tell(fmt.Sprintf("%s failed to change the membership: %v", l.machine.Name(), err))
	}
	return false
}

// joined reports whether the member ever had a part of the log.
func (m *member) joined() bool {
	m.run.mu.Lock()
	defer m.run.mu.Unlock()
	if m.life != nil && !m.has {
		_ = m.life.node.ReadStale(func(v *state.View) error { m.has = v.Index() > 0; return nil })
	}
	return m.has
}

// removed reports whether the member was let out.
func (m *member) removed() bool {
	select {
	case <-m.gone:
		return true
	default:
		return false
	}
}
