package gauges

import (
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/host/telemetry"
)

// copyGauges registers the numbers about copies that do not count, and about whom not to ask.
func copyGauges(m *telemetry.Metrics, replicas *replica.Store) error {
	count := func(read func(replica.Stats) int64) func() float64 {
		return func() float64 { return float64(read(replicas.Stats())) }
	}
	errs := []error{
		m.Gauge("cerberus_blob_cached_bytes",
			"Bytes of cached blob copies on disk, which can be fetched again.",
			count(func(s replica.Stats) int64 { return s.CachedBytes })),
		m.Gauge("cerberus_blob_cold_bytes", "Bytes of blobs in the node's bucket.",
			count(func(s replica.Stats) int64 { return s.ColdBytes })),
		m.Gauge("cerberus_bucket_failing",
			"1 while uploads to the node's bucket or deletions from it are failing.",
			func() float64 { return telemetry.Truth(replicas.Stats().ColdFailing) }),
		m.Counter("cerberus_blob_checked_bytes_total", "Bytes read by the scrubber to detect corruption.",
			nil, count(func(s replica.Stats) int64 { return s.CheckedBytes })),
		m.Counter("cerberus_blob_audited_bytes_total", "Bytes of other nodes' copies that were audited.",
			nil, count(func(s replica.Stats) int64 { return s.AuditedBytes })),
		m.Counter("cerberus_blobs_evicted_total", "Cached blob copies evicted to free space.", nil,
			count(func(s replica.Stats) int64 { return s.Evicted })),
		m.GaugeBy("cerberus_blob_answers_wrong",
			"Invalid blob responses since the start, by the node that sent them.", "node",
			func() map[string]float64 { return byNode(replicas.Stats().Wrong) }),
		m.GaugeBy("cerberus_blob_audits_failed",
			"Storage audits since the start that found a copy missing or different, by its holder.",
			"node", func() map[string]float64 { return byNode(replicas.Stats().FailedAudits) }),
	}
	return errors.Join(errs...)
}

func byNode(counts map[abi.Address]int64) map[string]float64 {
	values := make(map[string]float64)
	for node, n := range counts {
		values[node.String()] = float64(n)
	}
	return values
}
