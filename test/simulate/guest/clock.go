package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/clock/clocktest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/sim"
)

const (
	// stampErrorMax is how far a command's stamp may be from the true time. The short jumps of the
	// trouble "clock" move the monotonic clock too, and can add up to some minutes.
	stampErrorMax = 10 * time.Minute
	year          = 365 * 24 * time.Hour
)

// trueTime is [time.Now] with a monotonic reading, which a synctest bubble lacks.
func trueTime() time.Time { return clocktest.Step(time.Now(), 0) }

// misdate sets a wall clock wrong by hours or years, in either direction. Only one is wrong at a
// time, and none while the cluster is founded, when there is no log time to compare with.
func (r *run) misdate(m *member) func() {
	select {
	case <-r.settled:
	default:
		return nil
	}
	if !r.misdated.CompareAndSwap(false, true) {
		return nil
	}
	by := r.rand.Between(time.Hour, 48*time.Hour)
	if r.rand.Chance(500) {
		by = r.rand.Between(year, 20*year)
	}
	if r.rand.Chance(500) {
		by = -by
	}
	m.machine.Misdate(by)
	if r.rand.Chance(300) {
		m.machine.Kill() // it starts with the wrong date
	}
	return func() {
		m.machine.Misdate(0)
		r.misdated.Store(false)
	}
}

// checkStamp checks that no wrong clock has moved log time far, or held it back.
func (r *run) checkStamp(cmd *raftlogv1.Command) error {
	at := time.UnixMilli(cmd.GetLogTimeMs())
	if at.Before(r.story.began.Add(-stampErrorMax)) || at.After(time.Now().Add(stampErrorMax)) {
		return fmt.Errorf("log time is wrong: a command is stamped %s after the run began",
			at.Sub(r.story.began))
	}
	return nil
}

// timekeeper keeps the cluster time of one process. It implements clock.Voters.
type timekeeper struct {
	*member

	process *sim.Process
	time    *clock.Clock
	node    atomic.Pointer[raftstore.Node]
}

func newTimekeeper(m *member, p *sim.Process) *timekeeper {
	k := &timekeeper{member: m, process: p}
	k.time = clock.New(k.now, func() time.Time {
		if node := k.node.Load(); node != nil {
			return node.LogTime()
		}
		return time.Time{}
	})
	return k
}

// skip adds the skipped time to a reading of a machine's clock.
func (k *timekeeper) skip(t time.Time) time.Time {
	return t.Add(time.Duration(k.run.skipped.Load()))
}

func (k *timekeeper) now() time.Time { return k.skip(k.process.Now()) }

// stamp implements raftstore.Config.Stamp.
func (k *timekeeper) stamp(*raftlogv1.Command) (time.Time, error) {
	if k.run.plan.bug == bugWallClock {
		return k.now(), nil
	}
	return k.time.Now(), nil
}

// List implements clock.Voters.
func (k *timekeeper) List() []abi.Address {
	var list []abi.Address
	for _, m := range k.node.Load().Members().List() {
		if m.Voter && m.Address != k.at.Address {
			list = append(list, m.Address)
		}
	}
	return list
}

// Clock implements clock.Voters.
func (k *timekeeper) Clock(ctx context.Context, who abi.Address) (time.Time, error) {
	for _, m := range k.node.Load().Members().List() {
		if m.Address == who {
			at, err := k.process.ReadClock(ctx, m.Member)
			return k.skip(at), err
		}
	}
	return time.Time{}, raftstore.ErrUnavailable
}
