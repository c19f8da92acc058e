package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/sim"
)

const (
	// The time between two troubles, and how long one lasts.
	troublePauseMin = 100 * time.Millisecond
	troublePauseMax = 1500 * time.Millisecond
	troubleMin      = 50 * time.Millisecond
	troubleMax      = 5 * time.Second
	// jumpMax is how far a clock jumps: further than a lease lasts.
	jumpMax = 40 * time.Second
)

// trouble is a kind of fault: it begins on a member, and what it returns ends it.
type trouble struct {
	name  string
	begin func(r *run, m *member) (end func())
}

// troubles are all kinds.
func troubles() []trouble {
	return []trouble{
		{"kill", func(_ *run, m *member) func() { m.machine.Kill(); return nil }},
		{"power", func(_ *run, m *member) func() { m.machine.PowerOff(); return nil }},
		{"blackout", (*run).blackout},
		{"fsync", func(_ *run, m *member) func() { m.machine.Disk.FailSync(); return nil }},
		{"full", (*run).fill},
		{"stall", func(_ *run, m *member) func() {
			m.machine.Disk.Stall()
			return m.machine.Disk.Unstall
		}},
		{"pause", func(_ *run, m *member) func() { m.machine.Pause(); return m.machine.Resume }},
		{"partition", (*run).partition},
		{"one-way", (*run).oneWay},
		{"weather", (*run).storms},
		{"clock", func(r *run, m *member) func() {
			m.machine.Jump(r.rand.Between(-jumpMax, jumpMax))
			return m.machine.Adjust
		}},
		{"date", (*run).misdate},
		{"rot", (*run).rot},
		{"transfer", (*run).transfer},
		{"release", (*run).release},
		{"replace", func(r *run, m *member) func() {
			if r.takeTurn() {
				r.replace(m)
			}
			return nil
		}},
	}
}

// trouble makes trouble of a few kinds until the storm is over, then ends all of it. Few kinds
// at a time go deeper than all at once: each run has its own.
func (r *run) trouble() {
	kinds := troubles()
	for len(kinds) > 4 {
		if i := r.rand.IntN(len(kinds)); r.rand.Chance(500) {
			kinds = slices.Delete(kinds, i, i+1)
		} else if r.rand.Chance(100) {
			break
		}
	}
	var names []string
	for _, k := range kinds {
		names = append(names, k.name)
	}
	r.story.tell(fmt.Sprintf("trouble: %v", names))
	for retry.Sleep(r.storm, r.rand.Between(troublePauseMin, troublePauseMax)) == nil {
		k := kinds[r.rand.IntN(len(kinds))]
		m := r.victim()
		if m == nil {
			continue
		}
		r.story.tell("trouble " + k.name + " " + m.machine.Name())
		end := k.begin(r, m)
		r.examine()
		if end == nil {
			continue
		}
		r.work.Go(func() {
			_ = retry.Sleep(r.storm, r.rand.Between(troubleMin, troubleMax))
			r.story.tell("trouble over " + k.name + " " + m.machine.Name())
			end()
			r.examine()
		})
	}
}

// victim returns a member that is neither removed nor to be replaced. Every other time it is the
// leader, if there is one.
func (r *run) victim() *member {
	if l := r.leader(); l != nil && r.rand.Chance(500) {
		return l.member
	}
	list := r.present()
	if len(list) == 0 {
		return nil
	}
	return list[r.rand.IntN(len(list))]
}

// present returns the members that were not removed and have a sound disk.
func (r *run) present() []*member {
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []*member
	for _, m := range r.members {
		if !m.removed() && !m.refused {
			list = append(list, m)
		}
	}
	return list
}

// leader returns the node that takes itself for the leader; nil if none does.
func (r *run) leader() *life {
	for _, l := range r.lives() {
		if id, ok := l.node.Leader(); ok && id == l.at.Address {
			return l
		}
	}
	return nil
}

// blackout cuts the power of all machines at once.
func (r *run) blackout(*member) func() {
	for _, m := range r.present() {
		m.machine.PowerOff()
	}
	return nil
}

// fill lets a disk run full, with or without a warning.
func (r *run) fill(m *member) func() {
	m.machine.Disk.Fill(r.rand.Chance(500))
	return m.machine.Disk.Empty
}

// partition separates some machines from the others.
func (r *run) partition(*member) func() {
	list := r.present()
	for i, a := range list {
		for _, b := range list[i+1:] {
			if r.rand.Chance(500) {
				r.world.Cut(a.machine, b.machine, true)
			}
		}
	}
	return r.world.Heal
}

// oneWay lets a machine hear the others and not be heard, or the other way round.
func (r *run) oneWay(m *member) func() {
	mute := r.rand.Chance(500)
	for _, other := range r.present() {
		switch {
		case other == m:
		case mute:
			r.world.Cut(m.machine, other.machine, false)
		default:
			r.world.Cut(other.machine, m.machine, false)
		}
	}
	return r.world.Heal
}

// storms lets messages suffer everywhere.
func (r *run) storms(*member) func() {
	r.world.SetWeather(sim.Weather{
		Delayed: r.rand.IntN(100), Dropped: r.rand.IntN(50), Duplicated: r.rand.IntN(200),
	})
	return func() { r.world.SetWeather(sim.Weather{}) }
}

// rot damages a disk. The node is stopped, so that it has to look at its disk again.
func (r *run) rot(m *member) func() {
	if !r.takeTurn() {
		return nil
	}
	what, ok := m.machine.Disk.Rot()
	if !ok {
		r.endTurn()
		return nil
	}
	r.mu.Lock()
	m.rotten = true
	r.mu.Unlock()
	r.story.tell(m.machine.Name() + " rots: " + what)
	m.machine.Kill()
	return nil
}

// transfer has the leader hand over.
func (r *run) transfer(*member) func() {
	l := r.leader()
	if l == nil {
		return nil
	}
	r.work.Go(func() {
		ctx, stop := context.WithTimeout(l.ctx, patience)
		defer stop()
		if l.node.Members().Lead(ctx, abi.Address{}) == nil {
			r.count("leadership handed over")
		}
	})
	return nil
}

// release has the log take a node for silent: others run what it has leased, while it still
// works on it.
func (r *run) release(m *member) func() {
	r.work.Go(func() {
		resp, ok := ask(r.ctx, r, nil, admin, &raftlogv1.ReleaseNode{Address: m.at.Address[:]})
		if ok && resp.Count > 0 {
			r.count("leases given to others")
		}
	})
	return nil
}
