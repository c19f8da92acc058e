package pool

import (
	"errors"
	"time"

	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// staleMax is the age of its state beyond which a node exports no figures about the cluster's work.
// Otherwise a node that is cut off would export its last ones forever.
const staleMax = 5 * time.Second

// Role names the role that does runs and proofs, or verdicts.
func Role(verdict bool) string {
	if verdict {
		return "validator"
	}
	return "miner"
}

// Register adds the gauges of workers, and of pending and stalled work.
func (r *Relay) Register(m *telemetry.Metrics) error {
	return errors.Join(
		m.Gauge("cerberus_workers_polling", "Workers whose polls this node holds.", r.polling),
		m.GaugeBy("cerberus_work_pending",
			"Queued and running work in the cluster that is bound to no region.", "role", r.pending),
		m.GaugeByLabels("cerberus_work_stalled",
			"Tasks that no machine has taken for a minute, for each idle pool that may take them.",
			[]string{"role", "pool"}, r.stalled),
	)
}

func (r *Relay) polling() (n float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, polls := range r.polls {
		n += float64(len(polls))
	}
	return n
}

func (r *Relay) pending() (byRole map[string]float64) {
	_ = r.Raft.ReadWithin(staleMax, func(v *state.View) error {
		runs, verdicts := v.Unbound()
		byRole = map[string]float64{Role(false): float64(runs), Role(true): float64(verdicts)}
		return nil
	})
	return byRole
}

func (r *Relay) stalled(emit func(value float64, labels ...string)) {
	tasks, nowMS := map[[2]string]int{}, r.LogTime().UnixMilli()
	_ = r.Raft.ReadWithin(staleMax, func(v *state.View) error {
		tasks[[2]string{Role(false)}], tasks[[2]string{Role(true)}] = 0, 0
		for _, s := range v.Stalls(nowMS) {
			if len(s.Pools) == 0 {
				tasks[[2]string{Role(s.Verdict)}] += s.Tasks
			}
			for _, p := range s.Pools {
				tasks[[2]string{Role(s.Verdict), p.String()}] += s.Tasks
			}
		}
		return nil
	})
	for labels, n := range tasks {
		emit(float64(n), labels[:]...)
	}
}
