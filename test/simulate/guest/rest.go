package main

import (
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// restPause is the time between two looks whether the cluster is at rest.
const restPause = 100 * time.Millisecond

// comeToRest waits until every node runs and has the same state, and no work is left. It returns
// how long that took since the last fault.
func (r *run) comeToRest() time.Duration {
	r.setQuota() // the latest policy may have come from before the level that ends every wait
	for {
		why := r.restless()
		if why == "" || r.ctx.Err() != nil {
			break
		}
		r.why = why
		if time.Since(r.story.began) > r.plan.length+restMax {
			r.brokenf("no rest: %s", why)
			break
		}
		r.skipWait()
		_ = retry.Sleep(r.ctx, restPause)
		r.judge.look()
	}
	return time.Since(r.story.began) - (r.plan.length - calm)
}

// restless says what is not at rest yet.
func (r *run) restless() string {
	var index state.Index
	for i, m := range r.present() {
		r.mu.Lock()
		l := m.life
		r.mu.Unlock()
		if l == nil {
			return m.machine.Name() + " is down"
		}
		stats, err := l.node.Stats()
		if err != nil {
			return fmt.Sprintf("%s: %v", m.machine.Name(), err)
		}
		var open string
		var here state.Index
		_ = l.node.ReadStale(func(v *state.View) error {
			here = v.Index()
			if v.HasAssignments() {
				open = "assignments are left"
			}
			for _, t := range v.Tasks(state.TaskFilter{}, taskClients*tasksEach) {
				if t.Open() {
					open = fmt.Sprintf("%s is %s, its attestation %s, fence %d of %s", t.ID, t.State,
						t.Attestation.State, t.Current().Fence, t.Current().Node)
				}
			}
			return nil
		})
		if i == 0 {
			index = here
		}
		switch {
		case open != "":
			return m.machine.Name() + ": task " + open
		case here != index:
			return fmt.Sprintf("%s is at %d, not at %d", m.machine.Name(), here, index)
		case stats.LastIndex != 0 && stats.CommitIndex != stats.LastIndex:
			return fmt.Sprintf("%s has %d entries, %d are committed", m.machine.Name(),
				stats.LastIndex, stats.CommitIndex)
		}
	}
	if index == 0 {
		return "nothing was recorded"
	}
	return ""
}
