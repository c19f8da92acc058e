package main

import (
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/health"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// examine runs doctor's checks of blobs, copies and seals on the state of every running node. If
// they pass, everything in that state must be usable. The simulation has no heartbeats: a node
// counts as heard while its process runs, and reports the seals that it cannot open.
func (r *run) examine() {
	lives := slices.DeleteFunc(r.lives(), func(l *life) bool { return !l.process.Alive() })
	r.mu.Lock()
	seals := maps.Clone(r.seals)
	r.mu.Unlock()
	for _, l := range lives {
		var content bool
		var broken string
		if l.node.ReadStale(func(v *state.View) error {
			e := examination{v, seals, lives}
			content, broken = e.content(l.at.Address, r.plan.bug), e.unusable()
			return nil
		}) != nil {
			continue
		}
		switch {
		case content && broken != "":
			r.brokenf("doctor is content at %s, but %s cannot be used", l.machine.Name(), broken)
		case content:
			r.count("doctor was content")
		case broken != "":
			r.count("doctor found something unusable")
		}
	}
}

// examination is one node's state, and the truth at that moment.
type examination struct {
	*state.View

	seals map[uint64]sealed
	lives []*life
}

// serves reports whether a node is a running member of the cluster.
func (e examination) serves(node abi.Address) bool {
	_, member := e.Node(node)
	return member && slices.ContainsFunc(e.lives, func(l *life) bool { return l.at.Address == node })
}

// lost reports whether no member of the cluster, running or not, holds a blob.
func (e examination) lost(d abi.Digest) bool {
	holders, _ := e.Holders(d)
	return !slices.ContainsFunc(holders, func(node abi.Address) bool {
		_, member := e.Node(node)
		return member
	})
}

// content reports whether doctor's checks pass at the node self.
func (e examination) content(self abi.Address, planted bug) bool {
	var nodes []*cerberusv1.Node
	for _, n := range e.Nodes() {
		report := &cerberusv1.NodeHealth{}
		for _, s := range e.Seals() {
			if digest := abi.SumDigest(s.Record); e.seals[s.Serial].keyless == n.Address {
				report.RefusedSeals = append(report.RefusedSeals, &cerberusv1.RefusedSeal{Digest: digest[:]})
			}
		}
		nodes = append(nodes,
			&cerberusv1.Node{Address: n.Address[:], Alive: e.serves(n.Address), Health: report})
	}
	h := &cerberusv1.ClusterHealth{}
	health.New(health.Config{
		State: e.View, Nodes: nodes, Self: self, Now: trueTime(),
		Has: func(d abi.Digest) bool { return e.Holds(self, d) },
	}).Survey(h)
	h.Surveyed = planted != bugNoSurvey
	return !slices.ContainsFunc(health.Checks(h, nodes), health.Check.Failed)
}

// unusable names something that a client could not use now, without the help of package health.
func (e examination) unusable() string {
	missing := func(d abi.Digest) bool {
		b, _ := e.Blob(d)
		return !slices.ContainsFunc(b.Holders, e.serves)
	}
	for _, s := range e.Seals() {
		x := e.seals[s.Serial]
		answering := slices.DeleteFunc(slices.Clone(x.members),
			func(m abi.Address) bool { return !e.serves(m) || m == x.keyless })
		unsigned := x.kind == seal.Brain && len(x.members) > 1 && len(answering) == 1
		if len(answering) == 0 || unsigned || missing(s.Subject) ||
			!slices.ContainsFunc(x.holders, e.serves) {
			return s.Name
		}
	}
	for _, b := range e.Brains() {
		if active, ok := b.Active(); ok && missing(active.Module) {
			return "Brain " + b.Name
		}
	}
	for _, s := range e.Studies() {
		// After the first share, an admin cannot cancel a study, so doctor only warns of a lost blob.
		final := slices.ContainsFunc(s.Parties, func(p state.StudyParty) bool { return p.Shared() })
		for _, c := range e.Contributions(s.Study, 0, math.MaxInt) {
			needed := s.EndedMS == 0 && !c.Withdrawn() && !c.Refused
			excused := final && e.lost(c.Blob)
			if needed && missing(c.Blob) && !excused {
				return "study " + s.Name
			}
		}
	}
	if setup := e.Setup(); !setup.IsZero() && missing(setup.Key) {
		return "the setup"
	}
	return ""
}
