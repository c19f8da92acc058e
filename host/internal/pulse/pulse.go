package pulse

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/peer"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// silenceMaxDefault is how long a node may be silent before its tasks go to others. It is
	// longer than an election, during which nobody listens.
	silenceMaxDefault = 10 * time.Second
	// pulsesInSilence is how many signs of life have to be lost for that.
	pulsesInSilence = 10
)

// Config configures a [Pulse]. All fields but SilenceMax, Health and Probe are required.
type Config struct {
	*logbook.Book

	// Beat sends one sign of life to a node. Members that do not lead answer with
	// [raftstore.ErrNotLeader], and nodes that take this one for no member with
	// [peer.ErrRefused].
	Beat func(ctx context.Context, to raftstore.Member) error
	// AskVoters asks another voter who votes.
	AskVoters func(ctx context.Context, of raftstore.Member) ([]abi.Address, error)
	// Removed is called when the cluster has removed this node.
	Removed func()
	// SilenceMax is how long a node may be silent before its tasks go to others; 0 means ten
	// seconds.
	SilenceMax time.Duration
	// Booted reports whether this node was ready once, and Vouches whether those that it met before
	// said that a node votes.
	Booted  func() bool
	Vouches func(abi.Address) bool
	// AskBeats asks the leader what it last heard of the members.
	AskBeats func(ctx context.Context, leader raftstore.Member) ([]*peerv1.Beat, error)
	// Version is that of this node's program, Level the highest of a cluster that it knows.
	Version string
	Level   uint32
	// Health returns this node's report on itself.
	Health func() *cerberusv1.NodeHealth
	// Probe tests the connection to a node. If it is nil, failed links are not detected.
	Probe func(ctx context.Context, to raftstore.Member) (peer.LinkReport, error)
}

// Pulse sends this node's heartbeats to the leader. On the leader it receives heartbeats and
// releases the leases of nodes that have stopped sending them; the fence rejects their late
// results. While there is no leader, it asks the voters whether this node is still a member.
type Pulse struct {
	Config

	// told is who votes as other voters say.
	told hearsay

	mu    sync.Mutex
	heard map[abi.Address]sign
	// since is from when on a leader counts a node's silence: when it first saw the node, or last
	// saw that it was released.
	since map[abi.Address]time.Time
	// leads is since when this node has been the leader, as it saw it; zero while it is not.
	leads time.Time
	// links has an entry for each node that is probed.
	links map[abi.Address]*link
	// grade is that of this node as the leader, since the time graded. yielded is when it last tried
	// to hand over because of it.
	grade           grade
	graded, yielded time.Time

	// staleChecks is the count of [Pulse.checkFreshness].
	staleChecks atomic.Int64

	// Released counts the silent nodes whose leases this node gave back since its start.
	Released atomic.Int64
	// disowned is since when a majority takes this node for no member; zero while none does.
	disowned time.Time
	// round is when the current round of Run began.
	round time.Time
}

// New returns the Pulse of a node.
func New(cfg Config) *Pulse {
	if cfg.SilenceMax == 0 {
		cfg.SilenceMax = silenceMaxDefault
	}
	return &Pulse{Config: cfg}
}

// sign is a sign of life of another node.
type sign struct {
	at time.Time
	// freeBytes is what its disk has left.
	freeBytes int64
	// version is that of its program, level the highest that the program knows.
	version string
	level   uint32
	health  *cerberusv1.NodeHealth
}

// Run sends heartbeats and probes, and acts on the missing ones, until ctx ends.
func (p *Pulse) Run(ctx context.Context) {
	var loops sync.WaitGroup
	defer loops.Wait()
	if p.Probe != nil {
		loops.Go(func() { every(ctx, p.SilenceMax/probesInSilence, p.probeLinks) })
	}
	loops.Go(func() { every(ctx, staleMax/pulsesInSilence, p.checkFreshness) })
	every(ctx, p.SilenceMax/pulsesInSilence, func(ctx context.Context) {
		if err := p.once(ctx); err != nil && ctx.Err() == nil {
			p.Log.DebugContext(ctx, "heartbeat failed", "error", err)
		}
	})
}

// every calls do at an interval until ctx ends.
func every(ctx context.Context, interval time.Duration, do func(context.Context)) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			do(ctx)
		}
	}
}

func (p *Pulse) once(ctx context.Context) error {
	ctx, stop := context.WithTimeout(ctx, p.SilenceMax/2)
	defer stop()
	p.beginRound(ctx)
	leader, known := p.Raft.Leader()
	p.lead(known && leader == p.Self())
	switch {
	case !known:
		p.askVoters(ctx)
		return nil
	case leader == p.Self():
		p.told.forget()
		return p.look(ctx)
	}
	to, err := p.Member(leader)
	if err != nil {
		return err
	}
	err = p.Beat(ctx, to)
	if errors.Is(err, peer.ErrRefused) {
		p.askVoters(ctx)
		return err
	}
	if err != nil {
		return err
	}
	p.disowned = time.Time{}
	p.told.forget()
	return p.back(ctx)
}

// beginRound detects that this process has not run for a while: a round takes at most half of
// SilenceMax. It could hear no heartbeats meanwhile, so it counts every silence anew.
func (p *Pulse) beginRound(ctx context.Context) {
	previous := p.round
	p.round = p.Now()
	if gap := p.round.Sub(previous); !previous.IsZero() && gap > p.SilenceMax*3/4 {
		p.Log.WarnContext(ctx, "this node was paused: its process was stopped or got no CPU time",
			"paused", gap)
		p.disowned = time.Time{}
		p.lead(false)
	}
}

// askVoters finds out whether this node is still a member. A voter that was just started may not
// know it yet, so that it takes a majority that goes on saying so. The voters are those of raft's
// own list: after a start the replicated state is empty until a leader says what is committed,
// and a removed node has no leader.
func (p *Pulse) askVoters(ctx context.Context) {
	var voters []raftstore.Member
	for _, m := range p.Raft.Members().List() {
		if m.Voter {
			voters = append(voters, m.Member)
		}
	}
	if len(voters) == 0 {
		return // it has no cluster yet
	}
	answers := make(chan error, len(voters))
	for _, v := range voters {
		go func() {
			if v.Address == p.Self() {
				answers <- nil
			} else {
				answers <- p.ask(ctx, v)
			}
		}()
	}
	no := 0
	for range voters {
		if errors.Is(<-answers, peer.ErrRefused) {
			no++
		}
	}
	switch {
	case 2*no <= len(voters):
		p.disowned = time.Time{}
	case p.disowned.IsZero():
		p.disowned = p.Now()
	case p.Now().Sub(p.disowned) >= p.SilenceMax:
		p.Removed()
	}
}

// ask tells a voter that this node is alive, and asks it who votes.
func (p *Pulse) ask(ctx context.Context, v raftstore.Member) error {
	err := p.Beat(ctx, v)
	if errors.Is(err, peer.ErrRefused) {
		return err
	}
	if voters, err := p.AskVoters(ctx, v); err == nil {
		p.told.add(voters)
	}
	return err
}

// back has the log know that this node is not silent any more.
func (p *Pulse) back(ctx context.Context) error {
	var self state.Node
	err := p.Raft.ReadStale(func(v *state.View) error {
		self, _ = v.Node(p.Self())
		return nil
	})
	if err != nil || !self.Released {
		return err
	}
	_, err = logbook.ProposeOwn(ctx, p.Book, &raftlogv1.ChangeNode{
		Node: logbook.NodeRecord(self.NodeRecord),
	})
	return err
}

// hear notes a sign of life of another node.
func (p *Pulse) hear(node abi.Address, r *peerv1.HeartbeatRequest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.heard == nil {
		p.heard = make(map[abi.Address]sign)
	}
	p.sawRunning(node, p.Now())
	p.heard[node] = sign{
		p.Now(), r.GetDiskFreeBytes(), r.GetVersion(), r.GetLevel(), r.GetHealth(),
	}
}

// Last returns when this node heard from another one while it has been the leader.
func (p *Pulse) Last(node abi.Address) (time.Time, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last, ok := p.heard[node]
	return last.at, ok && !p.leads.IsZero()
}

// lead notes whether this node leads. What was heard in an earlier time as the leader says
// nothing about now.
func (p *Pulse) lead(leads bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case !leads:
		p.leads = time.Time{}
	case p.leads.IsZero():
		p.leads = p.Now()
		clear(p.heard)
		p.since = make(map[abi.Address]time.Time)
	}
}

// silent returns for how long a leader has had no contact with a node in both directions.
func (p *Pulse) silent(n *state.Node, members []raftstore.MemberStatus) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, seen := p.since[n.Address]; !seen || n.Released {
		p.since[n.Address] = p.Now()
	}
	at, heard := p.since[n.Address], p.heard[n.Address].at
	if l := p.links[n.Address]; l != nil && l.unreachable {
		for _, m := range members {
			if m.Address == n.Address && m.LastContact.Before(heard) {
				heard = m.LastContact // a node that receives no log cannot work
			}
		}
	}
	if heard.After(at) {
		at = heard
	}
	return p.round.Sub(at) // a pause within this round must not count
}

// look gives back the leases of the nodes that were silent for too long.
func (p *Pulse) look(ctx context.Context) error {
	var nodes []state.Node
	if err := p.Raft.ReadStale(func(v *state.View) error {
		nodes = v.Nodes()
		return nil
	}); err != nil {
		return err
	}
	members := p.Raft.Members().List()
	if next, ok := p.successor(members); ok {
		p.Log.WarnContext(ctx, "a majority cannot connect to this node; transferring leadership",
			"node", next)
		return p.Raft.Members().Lead(ctx, next)
	}
	errs := []error{p.yield(ctx, members), p.back(ctx)}
	for _, n := range nodes {
		silent := p.silent(&n, members)
		if n.Address == p.Self() || silent < p.SilenceMax || !p.Leading() {
			continue
		}
		_, err := logbook.ProposeOwn(ctx, p.Book, &raftlogv1.ReleaseNode{Address: n.Address[:]})
		if err == nil {
			p.Released.Add(1)
			p.Log.WarnContext(ctx, "a node is silent or unreachable; requeuing its tasks",
				"node", n.Address,
				"silent", silent)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Heartbeat implements peer.Beats.
func (p *Pulse) Heartbeat(_ context.Context, from abi.Address, r *peerv1.HeartbeatRequest) error {
	if !p.Leading() {
		return raftstore.ErrNotLeader
	}
	p.hear(from, r)
	return nil
}

// Voters implements peer.Beats.
func (p *Pulse) Voters(context.Context) (voters []abi.Address, err error) {
	err = p.Raft.ReadStale(func(v *state.View) error {
		for _, n := range v.Nodes() {
			if n.Voter {
				voters = append(voters, n.Address)
			}
		}
		return nil
	})
	return voters, err
}
