package service

import (
	"context"
	"encoding/hex"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/page"
	"github.com/cerberus-host/cerberus/host/internal/receipts"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// latestTasks is how many tasks the status page is told of.
const latestTasks = 25

// statusPage tells the status page what this node knows. It asks nobody: the page may lack the
// latest commands, but it is there also without a leader.
type statusPage struct {
	cluster  *Nodes
	receipts *receipts.Store
	workers  int
}

var _ page.Source = statusPage{}

// Status implements page.Source.
func (p statusPage) Status(ctx context.Context) (page.Status, error) {
	own, err := p.cluster.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
	if err != nil {
		return page.Status{}, err
	}
	out := page.Status{
		Cluster: hex.EncodeToString(own.GetClusterId()), Level: own.GetLevel(),
		Self: page.Self{
			Address: p.cluster.Self(), Version: p.cluster.version, Role: own.GetRaftState(),
			NotReady: own.GetNotReadyReason(), Engine: strings.Join(p.cluster.engines, ", "),
			Applied: own.GetAppliedIndex(), BlobBytes: own.GetBlobBytes(),
			DiskFreeBytes: own.GetDiskFreeBytes(), DiskFloorBytes: own.GetDiskFloorBytes(),
			Workers: p.workers,
		},
	}
	figures := p.receipts.Figures(ctx)
	out.Day = pageDay(figures[0])
	err = p.cluster.Raft.ReadStale(func(v *state.View) error {
		describe(v, figures, &out)
		out.Network = pageNetwork(v, p.cluster.Self())
		return nil
	})
	leader, known := p.cluster.Raft.Leader()
	for i := range out.Nodes {
		n := &out.Nodes[i]
		n.Leader = known && n.Address == leader
		// Only the leader hears the others.
		n.Heard, _ = p.cluster.pulse.Last(n.Address)
	}
	return out, err
}

// describe fills in what the replicated state says.
func describe(v *state.View, figures map[abi.BrainID]receipts.Figures, out *page.Status) {
	for _, n := range v.Nodes() {
		running, owed := v.Work(n.Address)
		out.Nodes = append(out.Nodes, page.Node{
			Address: n.Address, Endpoint: n.Endpoint, Region: n.Region, Voter: n.Voter,
			Miner: n.Miner, Validator: n.Validator, Alive: !n.Released, SpeedMilli: n.SpeedMilli,
			Running: running, Owed: owed, Measured: pageTime(n.SpeedMS),
		})
	}
	out.Brains = pageBrains(v, figures)
	counts, totals := v.Counts(), v.Totals()
	out.Tasks = page.Tasks{
		Queued: counts.Queued, Running: counts.Running, Proving: counts.Proving,
		Judging: counts.Proved,
		Ended:   counts.Tasks - counts.Queued - counts.Running - counts.Proving - counts.Proved,
	}
	for _, t := range v.Tasks(state.TaskFilter{}, latestTasks) {
		out.Tasks.Latest = append(out.Tasks.Latest, page.Task{
			ID: t.ID, Brain: t.Brain, State: t.State.String(),
			Attestation: shownState(&t.Attestation).String(), Submitted: time.UnixMilli(t.SubmittedMS),
		})
	}
	out.Attestations = page.Attestations{
		Settled: totals.Settled, Rejected: totals.Rejected, Failed: totals.Failed,
		Marks: totals.SlashMarks, Mismatches: totals.Mismatches, Late: totals.ProofsExpired,
	}
}
