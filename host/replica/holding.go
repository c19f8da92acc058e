package replica

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

const (
	// settleTimeout bounds how long a holding waits for news of a blob that was just recorded.
	settleTimeout = 2 * time.Second
	settleTries   = 20
	// gatherTimeout bounds how long one node may take for one holding, and gatherAtOnce how
	// many are asked for at the same time.
	gatherTimeout = 10 * time.Second
	gatherAtOnce  = 16
)

// ServeHolding answers another node's Peers.SignHolding: this node's signed statement on whether
// and when it had a blob. A blob that the log has forgotten is deleted first, so that the answer is
// the receipt of a deletion.
func (s *Store) ServeHolding(ctx context.Context, d abi.Digest) (
	text []byte, sig attest.Signature, err error,
) {
	if err := s.settle(ctx, d); err != nil {
		return nil, sig, err
	}
	cluster, err := s.cfg.Directory.Cluster()
	if err != nil {
		return nil, sig, err
	}
	self, _ := cluster.node(s.cfg.Self)
	// Whoever deletes a blob holds the collector until the journal says so.
	s.collector.mu.Lock()
	stays, omitted := s.cfg.Journal.Stays(d)
	s.collector.mu.Unlock()
	h := &attest.Holding{
		Cluster: cluster.ID, Node: s.cfg.Self, Region: self.Region, Blob: d, Written: s.moment(),
		Since: s.cfg.Journal.Since(), Omitted: omitted, Stays: stays,
	}
	if err := h.Check(); err != nil {
		return nil, sig, err
	}
	return h.Bytes(), s.cfg.Sign(h.SigningDigest()), nil
}

// settle deletes a blob if the log has known and forgotten it. The event that it was recorded may
// still be on its way through this node, and so may a copy of it: settle waits a little for both.
func (s *Store) settle(ctx context.Context, d abi.Digest) error {
	unknown, err := s.cfg.Directory.Unknown(ctx, []abi.Digest{d})
	if err != nil || len(unknown) == 0 {
		return err
	}
	late := time.NewTimer(settleTimeout)
	defer late.Stop()
	for range settleTries {
		busy := s.claims.used(d) // by a fetch, perhaps, that breaks off and leaves a part
		if err := s.Forgotten(ctx, d); err != nil || !s.left(d) && !busy {
			return err
		}
		wait := s.fresh.wait(d)
		if wait == nil {
			wait, _ = s.claims.free(d)
		}
		if wait == nil {
			continue // whoever used it has left just now
		}
		select {
		case <-wait:
		case <-late.C:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// Question asks which nodes had a blob.
type Question struct {
	Blob abi.Digest
	// Nodes lists the nodes that may have stored the blob: its holders, and the nodes that ran,
	// proved or judged a task with it. The caller reads them from the state before the blob is
	// forgotten.
	Nodes []abi.Address
}

// Answer is one node's statement about one blob.
type Answer struct {
	Blob abi.Digest
	Node abi.Address
	// Holding is the node's statement; Text and Signature are the form that others can check.
	Holding   *attest.Holding
	Text      []byte
	Signature attest.Signature
	// Missing says why there is no word of this node; nil if there is one.
	Missing error
}

// Gather asks every node about every blob, and returns an answer for each pair, in the order of
// the questions and of the nodes' addresses. A node that does not answer is named all the same:
// its bytes may still be there.
func (s *Store) Gather(ctx context.Context, questions ...Question) []Answer {
	var answers []Answer
	for _, q := range questions {
		nodes := slices.Clone(q.Nodes)
		slices.SortFunc(nodes, compareAddresses)
		for _, n := range slices.Compact(nodes) {
			answers = append(answers, Answer{Blob: q.Blob, Node: n})
		}
	}
	slots := make(chan struct{}, gatherAtOnce)
	var work sync.WaitGroup
	for i := range answers {
		slots <- struct{}{}
		work.Go(func() {
			defer func() { <-slots }()
			a := &answers[i]
			a.Missing = s.ask(ctx, a)
		})
	}
	work.Wait()
	return answers
}

// ask fills in an answer, or returns why there is none that counts.
func (s *Store) ask(ctx context.Context, a *Answer) error {
	ctx, cancel := context.WithTimeout(ctx, gatherTimeout)
	defer cancel()
	sign := s.cfg.Peers.SignHolding
	if a.Node == s.cfg.Self {
		sign = func(ctx context.Context, _ abi.Address, d abi.Digest) (
			[]byte, attest.Signature, error,
		) {
			return s.ServeHolding(ctx, d)
		}
	}
	text, sig, err := sign(ctx, a.Node, a.Blob)
	if err != nil {
		return err
	}
	h, err := attest.VerifyHolding(text, sig)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrPeer, err)
	}
	cluster, err := s.cfg.Directory.Cluster()
	if err != nil {
		return err
	}
	if h.Node != a.Node || h.Blob != a.Blob || h.Cluster != cluster.ID {
		return fmt.Errorf("%w: a custody statement about %s by %s", ErrPeer, h.Blob, h.Node)
	}
	a.Holding, a.Text, a.Signature = h, bytes.Clone(text), sig
	return nil
}
