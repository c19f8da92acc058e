package pool

import (
	"context"
	"errors"
	"time"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// faultPause is how long a node serves no polls after its storage has failed a worker's call.
const faultPause = 10 * time.Second

// A fault is a failure of this node's storage.
type fault struct {
	err error
	at  time.Time
}

// ready returns nil, or a refusal that makes workers of every release try another node.
func (r *Relay) ready() error {
	err := r.Ready()
	if f := r.fault.Load(); err == nil && f != nil && r.Now().Sub(f.at) < faultPause {
		err = f.err
	}
	if err != nil {
		return unready(err)
	}
	return nil
}

func unready(cause error) error {
	return &api.Error{
		Reason: api.NotReady, Message: "this node serves no workers: " + cause.Error(),
		Fix: "Workers move to another voter. An operator can run `cerberus doctor`.",
	}
}

// blame returns the error of a worker's call. If this node's storage caused it, the worker is sent
// to another node instead of failing its assignment.
func (r *Relay) blame(err error) error {
	for _, own := range []error{
		blob.ErrDiskFull, blob.ErrStoreFull, blob.ErrFailed, raftstore.ErrDiskFull,
		&api.Error{Reason: api.DiskFull}, &api.Error{Reason: api.StorageFailed},
	} {
		if errors.Is(err, own) {
			r.fault.Store(&fault{err, r.Now()})
			return unready(err)
		}
	}
	return err
}

// reportOutage excuses the assignments in progress when this node stops serving workers, which may
// know no other node. It does so again only after it has assigned another task. If every refused
// call were excused, a worker could stall for free by calling a faulty node.
func (r *Relay) reportOutage(ctx context.Context) {
	if r.ready() == nil || r.excused.Swap(true) {
		return
	}
	ctx, stop := context.WithTimeout(ctx, logTimeout)
	defer stop()
	due := false
	err := r.Await(ctx, func(v *state.View) error {
		self, _ := v.Node(r.Self())
		due = self.Voter && v.HasAssignments() && v.Level() >= level.VoterOutages
		return nil
	})
	if err == nil && due {
		_, err = logbook.ProposeOwn(ctx, r.Book, &raftlogv1.RenewWork{Outage: true})
	}
	if err != nil {
		r.excused.Store(false) // retry
	}
}
