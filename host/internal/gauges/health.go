package gauges

import (
	"bytes"
	"cmp"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/health"
	"github.com/cerberus-host/cerberus/internal/remedy"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const millisPerSecond = 1000

// healthGauges registers the metrics of the faults that `cerberus doctor` reports.
func (n Parts) healthGauges(m *telemetry.Metrics) error {
	if n.Health == nil {
		return nil
	}
	cluster := func(read func(*cerberusv1.ClusterHealth) int) func() float64 {
		return func() float64 { return float64(read(n.Health())) }
	}
	return errors.Join(
		m.Gauge("cerberus_clock_seconds", "This node's clock, in seconds since 1970.",
			func() float64 { return float64(n.Book.Now().UnixMilli()) / millisPerSecond }),
		m.Gauge("cerberus_log_time_seconds", "The time of the log, in seconds since 1970.",
			n.view(func(v *state.View) float64 { return float64(v.NowMS()) / millisPerSecond })),
		m.Gauge("cerberus_disk_floor_bytes", "Free disk space below which the node rejects work.",
			func() float64 { return float64(n.Pulse.Report().GetDiskFloorBytes()) }),
		m.Gauge("cerberus_setup_mismatch",
			"1 if this node mines or validates and has not loaded the cluster's setup.",
			n.setupMismatch),
		m.GaugeBy("cerberus_nodes", "Members of the cluster, by whether the leader hears them.",
			"state", n.members),
		m.GaugeBy("cerberus_unavailable",
			"Brains, libraries, seals, setups and studies that cannot be used. Only the leader examines "+
				"studies and the members of seals.",
			"kind", n.unavailable),
		m.GaugeBy("cerberus_risk",
			"Findings about blobs, copies and seals: 1 is a warning, 2 degraded, 3 unavailable.",
			"subject", n.risks),
		m.GaugeBy("cerberus_link_down", "1 if connections fail on a link between two running nodes.",
			"link", n.links),
		m.Gauge("cerberus_certificate_expiry_timestamp_seconds",
			"When the certificate of --tls-cert expires, in seconds since 1970; 0 without that flag.",
			func() float64 { return float64(n.Pulse.Report().GetCertificateExpiryMs()) / millisPerSecond }),
		m.Gauge("cerberus_certificate_expiring",
			"1 if the certificate of --tls-cert has expired or is overdue for renewal.",
			func() float64 { return telemetry.Truth(n.Pulse.Report().GetCertificateExpiring()) }),
		m.Gauge("cerberus_vouchers_overdue", "Vouchers for served work that this node cannot book.",
			func() float64 { return float64(n.Pulse.Report().GetBookingBacklog().GetVouchers()) }),
		m.Gauge("cerberus_vouchers_expiry_timestamp_seconds",
			"When the first overdue voucher expires, in seconds since 1970; 0 if none is overdue.",
			func() float64 {
				return float64(n.Pulse.Report().GetBookingBacklog().GetExpiryMs()) / millisPerSecond
			}),
		m.Counter("cerberus_vouchers_lost_total", "Vouchers that this node has given up booking.", nil,
			func() float64 { return float64(n.Pulse.Report().GetVouchersLost()) }),
		m.Gauge("cerberus_nodes_banned", "Nodes that are banned from priced tasks.",
			cluster(func(h *cerberusv1.ClusterHealth) int { return len(h.GetBans()) })),
		m.Gauge("cerberus_limits_unmet", "Limits of the policy that this cluster cannot meet.",
			cluster(func(h *cerberusv1.ClusterHealth) int { return len(h.GetUnmetLimits()) })),
		m.Gauge("cerberus_prices_paused",
			"1 while priced questions are rejected after a restore or a repair of log time.",
			func() float64 { return telemetry.Truth(n.Health().GetPricesPausedUntilMs() > 0) }),
		m.Gauge("cerberus_tasks_queued", "Tasks in the cluster that wait for a node.",
			n.view(func(v *state.View) float64 { return float64(v.Counts().Queued) })),
	)
}

// view returns a function that reads a value from this node's copy of the state.
func (n Parts) view(read func(*state.View) float64) func() float64 {
	return func() float64 {
		value := float64(unread)
		_ = n.Book.Raft.ReadStale(func(v *state.View) error {
			value = read(v)
			return nil
		})
		return value
	}
}

func (n Parts) setupMismatch() float64 {
	own := n.Pulse.Report().GetSetupDigest()
	return n.view(func(v *state.View) float64 {
		self, _ := v.Node(n.Book.Self())
		setup := v.Setup()
		return telemetry.Truth((self.Miner || self.Validator) && !setup.IsZero() &&
			!bytes.Equal(own, setup.Digest[:]))
	})()
}

func (n Parts) members() map[string]float64 {
	counts := map[string]float64{"alive": 0, "silent": 0}
	// A closed log has no members.
	_ = n.Book.Raft.ReadStale(func(v *state.View) error {
		for _, member := range v.Nodes() {
			if member.Released {
				counts["silent"]++
			} else {
				counts["alive"]++
			}
		}
		return nil
	})
	return counts
}

// links names this node's failed links by their endpoints. The empty name keeps the metric present.
func (n Parts) links() map[string]float64 {
	endpoint := func(node abi.Address) string {
		m, _ := n.Book.Member(node)
		return cmp.Or(m.Endpoint, node.String())
	}
	own, down := endpoint(n.Book.Self()), map[string]float64{"": 0}
	for _, node := range n.Pulse.Unreachable() {
		down[own+" to "+endpoint(abi.Address(node))] = 1
	}
	for _, node := range n.Pulse.UnreachableFrom() {
		down[endpoint(abi.Address(node))+" to "+own] = 1
	}
	return down
}

func (n Parts) findings() []*cerberusv1.Risk {
	if n.Survey != nil && n.Book.Leading() {
		return health.Risks(n.Survey(), nil)
	}
	return health.Risks(n.Health(), nil)
}

func (n Parts) unavailable() map[string]float64 {
	counts := map[string]float64{
		remedy.Brain: 0, remedy.Library: 0, remedy.Seal: 0, remedy.Setup: 0, health.Study: 0,
	}
	counted := make(map[string]bool)
	for _, r := range n.findings() {
		if r.GetSeverity() == health.Unavailable && !counted[r.GetSubject()] {
			counted[r.GetSubject()] = true
			counts[r.GetKind()]++
		}
	}
	return counts
}

func (n Parts) risks() map[string]float64 {
	worst := map[string]float64{health.WholeCluster: 0}
	for _, r := range n.findings() {
		worst[r.GetSubject()] = max(worst[r.GetSubject()], float64(r.GetSeverity()))
	}
	return worst
}
