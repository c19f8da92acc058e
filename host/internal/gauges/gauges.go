package gauges

import (
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/pulse"
	"github.com/cerberus-host/cerberus/host/miner"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/host/telemetry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// unread is what a number shows that cannot be read now.
const unread = -1

// scarceLook is how many blobs are looked at, at once, for those with too few copies.
const scarceLook = 1024

// Parts are the components of a node that supply metrics. Health and Survey are optional.
type Parts struct {
	Book     *logbook.Book
	Miner    *miner.Miner
	Store    *blob.Store
	Replicas *replica.Store
	Pulse    *pulse.Pulse
	Port     *port.Port
	// Ready returns nil if the node takes tasks.
	Ready func() error
	// Health returns the faults that the replicated state shows.
	Health func() *cerberusv1.ClusterHealth
	// Survey is Health with the risks of every blob, seal and study. Only the leader calls it.
	Survey func() *cerberusv1.ClusterHealth
}

// Register registers the metrics that are evaluated at scrape time.
func Register(m *telemetry.Metrics, n Parts) error {
	return errors.Join(n.workGauges(m), n.raftGauges(m), n.blobGauges(m), n.peerGauges(m),
		n.healthGauges(m))
}

func (n Parts) workGauges(m *telemetry.Metrics) error {
	return errors.Join(
		m.Gauge("cerberus_tasks_running", "Task attempts running on this node.",
			func() float64 { return float64(n.Miner.Load().Running) }),
		m.Gauge("cerberus_proofs_owed", "Proofs that this node owes, including those in progress.",
			func() float64 { return float64(n.Miner.ProofsOwed()) }),
		m.Gauge("cerberus_proofs_promised",
			"Deferred proofs in the cluster that no node has leased yet.",
			n.view(func(v *state.View) float64 { return float64(v.Promises()) })),
		m.Gauge("cerberus_proofs_running", "Proofs in progress on this node.",
			func() float64 { return float64(n.Miner.Load().Proving) }),
		m.Gauge("cerberus_key_sets_committed",
			"Key sets that this node has committed to since it started.",
			func() float64 { return float64(n.Miner.Load().KeySets) }),
		m.GaugeBy("cerberus_table_fill_ratio",
			"Fill ratio of a table of the replicated state, relative to the capacity available to "+
				"clients; 1 is full.",
			"table", n.tables),
		m.Gauge("cerberus_ready", "1 if the node accepts tasks.",
			func() float64 { return telemetry.Truth(n.Ready() == nil) }),
	)
}

func (n Parts) tables() map[string]float64 {
	full := make(map[string]float64)
	// A log that is closed has no tables.
	_ = n.Book.Raft.ReadStale(func(v *state.View) error {
		for _, t := range v.Tables() {
			full[t.Name] = float64(t.Used) / float64(t.Max)
		}
		return nil
	})
	return full
}

// raftGauges tell whether the log is well: who leads, how far this node is, and whether it could
// be away for as long as it takes to start again.
func (n Parts) raftGauges(m *telemetry.Metrics) error {
	stats := func(read func(raftstore.Stats) float64) func() float64 {
		return func() float64 {
			s, err := n.Book.Raft.Stats()
			if err != nil {
				return unread
			}
			return read(s)
		}
	}
	figures := func(read func(raftstore.Figures) float64) func() float64 {
		return func() float64 {
			f, err := n.Book.Raft.Figures()
			if err != nil {
				return unread
			}
			return read(f)
		}
	}
	return errors.Join(
		m.Gauge("cerberus_raft_leads", "1 if this node is the leader.",
			stats(func(s raftstore.Stats) float64 { return telemetry.Truth(s.Leads) })),
		m.Gauge("cerberus_raft_term", "The latest raft term known to this node.",
			stats(func(s raftstore.Stats) float64 { return float64(s.Term) })),
		m.Gauge("cerberus_raft_commit_index",
			"Index of the last entry that this node knows to be committed.",
			stats(func(s raftstore.Stats) float64 { return float64(s.CommitIndex) })),
		m.Gauge("cerberus_raft_applied_index", "Index of the last entry applied to this node's state.",
			stats(func(s raftstore.Stats) float64 { return float64(s.AppliedIndex) })),
		m.Gauge("cerberus_raft_log_bytes", "Size of the log on disk.",
			stats(func(s raftstore.Stats) float64 { return float64(s.LogBytes) })),
		m.Counter("cerberus_raft_leader_changes_total", "Leader changes observed by this node.", nil,
			figures(func(f raftstore.Figures) float64 { return float64(f.LeaderChanges) })),
		m.Counter("cerberus_raft_appended_bytes_total", "Bytes of entries written to the log.", nil,
			figures(func(f raftstore.Figures) float64 { return float64(f.AppendedBytes) })),
		m.Gauge("cerberus_raft_behind_seconds",
			"Staleness of this node's state; -1 if it was never up to date.",
			figures(func(f raftstore.Figures) float64 {
				if f.Current.IsZero() {
					return unread
				}
				return n.Book.Now().Sub(f.Current).Seconds()
			})),
		m.Gauge("cerberus_raft_log_age_seconds",
			"Age of the oldest log entry; a node that is down for longer needs a snapshot.",
			figures(func(f raftstore.Figures) float64 {
				if f.OldestEntry.IsZero() {
					return 0
				}
				return n.Book.Now().Sub(f.OldestEntry).Seconds()
			})),
		m.Gauge("cerberus_raft_restore_seconds",
			"Duration of the latest snapshot restore; it should be far below the log's age.",
			figures(func(f raftstore.Figures) float64 { return f.Restore.Seconds() })),
		m.Gauge("cerberus_disk_stalled", "1 while a disk write is stalled.", func() float64 {
			_, stalled := n.Book.Raft.Stalled()
			return telemetry.Truth(stalled)
		}),
	)
}

func (n Parts) blobGauges(m *telemetry.Metrics) error {
	held := func(read func(blob.Stats) int64) func() float64 {
		return func() float64 {
			s, err := n.Store.Stats()
			if err != nil {
				return unread
			}
			return float64(read(s))
		}
	}
	count := func(name, help string, read func(replica.Stats) int64) error {
		return m.Counter(name, help, nil, func() float64 { return float64(read(n.Replicas.Stats())) })
	}
	return errors.Join(
		m.Gauge("cerberus_blob_bytes", "Bytes of stored blobs.",
			held(func(s blob.Stats) int64 { return s.Bytes })),
		copyGauges(m, n.Replicas),
		m.Gauge("cerberus_uploads_open", "Open uploads.",
			held(func(s blob.Stats) int64 { return int64(s.Uploads) })),
		m.Gauge("cerberus_disk_free_bytes", "Free disk space in bytes.",
			held(func(s blob.Stats) int64 { return s.FreeBytes })),
		m.Gauge("cerberus_blobs_scarce",
			"Under-replicated blobs, as counted by the leader; 0 on other nodes.",
			n.scarce),
		count("cerberus_blobs_damaged_total", "Corrupt blobs found on this node's disk.",
			func(s replica.Stats) int64 { return s.Damaged }),
		count("cerberus_blobs_repaired_total", "Corrupt or missing copies that this node repaired.",
			func(s replica.Stats) int64 { return s.Repaired }),
		count("cerberus_blobs_lost_total",
			"Blobs of this node that could not be restored from any other node.",
			func(s replica.Stats) int64 { return s.Lost }),
		count("cerberus_blob_fetched_bytes_total", "Bytes of blobs received from other nodes.",
			func(s replica.Stats) int64 { return s.FetchedBytes }),
		count("cerberus_blob_given_bytes_total", "Bytes of blobs sent to other nodes.",
			func(s replica.Stats) int64 { return s.GivenBytes }),
	)
}

// scarce counts the blobs with too few copies, a part of the table at a time.
func (n Parts) scarce() float64 {
	if !n.Book.Leading() {
		return 0
	}
	count := 0
	for next, more := (abi.Digest{}), true; more; more = !next.IsZero() {
		if err := n.Book.Raft.ReadStale(func(v *state.View) error {
			var list []state.Blob
			list, next = v.ScarceBlobs(next, scarceLook)
			count += len(list)
			return nil
		}); err != nil {
			return unread
		}
	}
	return float64(count)
}

func (n Parts) peerGauges(m *telemetry.Metrics) error {
	errs := []error{
		m.Counter("cerberus_nodes_released_total",
			"Unresponsive nodes whose tasks this node requeued.", nil,
			func() float64 { return float64(n.Pulse.Released.Load()) }),
	}
	for reason, read := range map[string]func(port.Refusals) uint64{
		"node":    func(r port.Refusals) uint64 { return r.Nodes },
		"plain":   func(r port.Refusals) uint64 { return r.Plain },
		"crowded": func(r port.Refusals) uint64 { return r.Crowded },
		"broken":  func(r port.Refusals) uint64 { return r.Broken },
	} {
		errs = append(errs, m.Counter("cerberus_connections_refused_total",
			"Rejected connections: non-members, invalid certificates, remote plain HTTP, too many "+
				"connections, failed handshakes.",
			map[string]string{"reason": reason},
			func() float64 { return float64(read(n.Port.Refusals())) }))
	}
	return errors.Join(errs...)
}
