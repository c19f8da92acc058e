package pulse

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// probeTimeout bounds one probe.
	probeTimeout = 3 * time.Second
	// probesInSilence is the number of probes that a node gets during SilenceMax.
	probesInSilence = 5
	// unreachableMax is the bound of NodeHealth.unreachable_nodes and unreachable_from.
	unreachableMax = 256
)

// A link is the state of the connections between this node and another one.
type link struct {
	endpoint string
	voter    bool
	// report is the response to the latest probe, or nil if that failed.
	report *peer.LinkReport
	// failingSince is the start of the first of the latest failed probes, or zero.
	failingSince time.Time
	// running is the latest time at which the other node is known to have been running.
	running time.Time
	// unreachable reports that the other node was running between two consecutive failed probes,
	// which neither a crash nor a restart causes.
	unreachable bool
}

// blocked reports whether the other node cannot connect to this one.
func (l *link) blocked() bool { return l.report != nil && l.report.UnreachableAt != "" }

// probeLinks probes every link of this node that has a voter at one end.
func (p *Pulse) probeLinks(ctx context.Context) {
	var nodes []state.Node
	// A closed log has no members.
	_ = p.Raft.ReadStale(func(v *state.View) error {
		self, _ := v.Node(p.Self())
		nodes = slices.DeleteFunc(v.Nodes(), func(n state.Node) bool {
			return n.Address == p.Self() || !n.Voter && !self.Voter
		})
		return nil
	})
	// A follower whose log arrives has a running leader.
	if leader, ok := p.Raft.Leader(); ok && !p.stale() {
		p.mu.Lock()
		p.sawRunning(leader, p.Now().Add(-staleMax))
		p.mu.Unlock()
	}
	p.probeAll(ctx, nodes)
}

// probeAll probes the nodes concurrently, and forgets all others.
func (p *Pulse) probeAll(ctx context.Context, nodes []state.Node) {
	links := make(map[abi.Address]*link, len(nodes))
	p.mu.Lock()
	for _, n := range nodes {
		l := p.links[n.Address]
		if l == nil || l.endpoint != n.Endpoint {
			l = &link{endpoint: n.Endpoint}
		}
		links[n.Address], l.voter = l, n.Voter
	}
	p.links = links
	p.mu.Unlock()
	var probes sync.WaitGroup
	for node, l := range links {
		probes.Go(func() { p.probe(ctx, node, l) })
	}
	probes.Wait()
}

func (p *Pulse) probe(ctx context.Context, node abi.Address, l *link) {
	p.mu.Lock()
	start, running := p.Now(), l.running
	p.mu.Unlock()
	bounded, stop := context.WithTimeout(ctx, probeTimeout)
	defer stop()
	report, err := p.Probe(bounded, raftstore.Member{Address: node, Endpoint: l.endpoint})

	p.mu.Lock()
	defer p.mu.Unlock()
	reportAge := p.SilenceMax/probesInSilence + probeTimeout
	switch {
	case ctx.Err() != nil:
	case !errors.Is(err, peer.ErrUnreachable):
		l.report, l.failingSince, l.unreachable = &report, time.Time{}, false
		for _, third := range report.Linked {
			p.sawRunning(third, start.Add(-reportAge))
		}
	case l.failingSince.IsZero():
		l.report, l.failingSince = nil, start
	case p.Now().Sub(l.failingSince) >= staleMax: // a node that has moved announces it sooner
		known := l.unreachable
		l.unreachable = running.After(l.failingSince) && start.Sub(running) < p.SilenceMax+reportAge
		if l.unreachable && !known {
			p.Log.WarnContext(ctx, "cannot connect to a running node; check the firewall and its --advertise",
				"node", node, "endpoint", l.endpoint, "error", err)
		}
	}
}

// sawRunning records that a node was running at a time. p.mu must be held.
func (p *Pulse) sawRunning(node abi.Address, at time.Time) {
	if l := p.links[node]; l != nil && at.After(l.running) {
		l.running = at
	}
}

// ReportLinks returns the response to another node's probe.
func (p *Pulse) ReportLinks(caller abi.Address) (report peer.LinkReport) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sawRunning(caller, p.Now())
	for node, l := range p.links {
		if l.voter && l.report != nil && !l.blocked() && len(report.Linked) < state.VotersMax {
			report.Linked = append(report.Linked, node)
		}
		if node == caller && l.unreachable {
			report.UnreachableAt = l.endpoint
		}
	}
	return report
}

// Unreachable returns the addresses of the running nodes that this node cannot connect to.
func (p *Pulse) Unreachable() [][]byte {
	return p.peersWith(func(l *link) bool { return l.unreachable })
}

// UnreachableFrom returns the addresses of the nodes that cannot connect to this node.
func (p *Pulse) UnreachableFrom() [][]byte { return p.peersWith((*link).blocked) }

// peersWith returns the sorted addresses of the nodes whose links match.
func (p *Pulse) peersWith(match func(*link) bool) (nodes [][]byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for node, l := range p.links {
		if match(l) {
			nodes = append(nodes, node[:])
		}
	}
	slices.SortFunc(nodes, bytes.Compare)
	return nodes[:min(len(nodes), unreachableMax)]
}

// Cut reports whether this follower's connections to another running follower fail, and whether
// those from it do. The result lags by a probe, so it leaves the leader's links as a last resort.
func (p *Pulse) Cut(node abi.Address) (to, from bool) {
	if leader, known := p.Raft.Leader(); !known || leader == node || leader == p.Self() {
		return false, false
	}
	l := p.link(node)
	return l.unreachable, l.blocked()
}

// link returns a copy of the link to a node, which is zero if the node is not probed.
func (p *Pulse) link(node abi.Address) link {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.links[node]; l != nil {
		return *l
	}
	return link{}
}
