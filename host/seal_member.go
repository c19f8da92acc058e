package host

import (
	"errors"

	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/seal/member"
	"github.com/cerberus-host/cerberus/host/telemetry"
)

// openMember creates the backend of MemberService and registers its metrics.
func (n *Node) openMember(metrics *telemetry.Metrics) (err error) {
	n.member, err = member.Open(member.Config{
		Dir: n.opts.path("seals"), Authors: n.opts.Config.SealsOf, Key: n.book.Key,
		Cluster: n.service.MemberCluster(n.replicas), Sessions: n.vouchers, Now: n.book.Time,
		Log: n.opts.Log, Serving: n.serving, MemoryBytes: n.opts.share(),
		Run: member.RunConfig{
			Sandbox: n.sandbox, Blobs: n.replicas.For(holdings.Run), Engines: n.engines.CPU,
			RunBytes: n.engines.RunBytes, AllowInsecure: n.opts.AllowInsecureParams,
			MemoryBytes: 2 * n.opts.share(),
		},
	})
	if err != nil {
		return err
	}
	n.caches = append(n.caches, n.member.Shrink)
	stats := n.member.Stats
	const counted, help = "cerberus_seal_questions_total", "Counted questions to seals by use."
	return errors.Join(
		metrics.Counter(counted, help, map[string]string{"use": "answer"},
			func() float64 { return float64(stats().Questions) }),
		metrics.Counter(counted, help, map[string]string{"use": "signature"},
			func() float64 { return float64(stats().Signatures) }),
		metrics.Counter("cerberus_seal_refusals_total", "Calls to seals that were not counted.", nil,
			func() float64 { return float64(stats().Refused) }),
		metrics.Gauge("cerberus_seal_secrets", "Secrets of seals in memory.",
			func() float64 { return float64(stats().Loaded) }),
	)
}
