package host

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/seal/member"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/proofs/typed"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// openMember creates the backend of MemberService and registers its metrics.
func (n *Node) openMember(metrics *telemetry.Metrics) (err error) {
	n.member, err = member.Open(member.Config{
		Dir: n.opts.path("seals"), Authors: n.opts.Config.SealsOf, Key: n.book.Key,
		Cluster: n.service.MemberCluster(n.replicas), Sessions: n.vouchers, Now: n.book.Time,
		Log: n.opts.Log, Serving: n.serving, MemoryBytes: n.opts.share(), Booked: n.bookedAmount,
		CheckReplay: n.service.CheckReplay,
		Run: member.RunConfig{
			Sandbox: n.sandbox, Blobs: n.replicas.For(holdings.Run), Engines: n.engines.Sealed,
			RunBytes: n.engines.RunBytes, AllowInsecure: n.opts.AllowInsecureParams,
			MemoryBytes: n.opts.Config.SealMemoryBytes, SpareBytes: 3 * n.opts.share(),
			DiskRoom: n.replicas.CheckRoom,
		},
	})
	if err != nil {
		return err
	}
	n.caches = append(n.caches, n.member.Shrink)
	n.expiries = append(n.expiries, n.member.Expire)
	stats := n.member.Stats
	const counted, help = "cerberus_seal_questions_total", "Counted questions to seals by use."
	return errors.Join(
		metrics.Counter(counted, help, map[string]string{"use": "answer"},
			func() float64 { return float64(stats().Questions) }),
		metrics.Counter(counted, help, map[string]string{"use": "signature"},
			func() float64 { return float64(stats().Signatures) }),
		metrics.Counter("cerberus_seal_refusals_total", "Calls to seals that were not counted.", nil,
			func() float64 { return float64(stats().Refused) }),
		metrics.Counter("cerberus_seal_commits_total", "Transactions that have written counts to disk.",
			nil, func() float64 { return float64(stats().Commits) }),
		metrics.Counter("cerberus_seal_key_cache_misses_total", "Key sets that had to be loaded for seals.",
			nil, func() float64 { return float64(stats().KeyMisses) }),
		metrics.Gauge("cerberus_seal_key_cache_bytes", "Memory of the cached key sets for seals.",
			func() float64 { return float64(stats().KeyBytes) }),
		metrics.Gauge("cerberus_seal_secrets", "Secrets of seals in memory.",
			func() float64 { return float64(stats().Loaded) }),
		metrics.Counter("cerberus_seal_garbled_sent_bytes_total", "Bytes of garbled answers in responses.",
			nil, func() float64 { return float64(stats().GarbledSent) }),
		metrics.Gauge("cerberus_seal_garbled_reserved_bytes", "Memory that garbled calls have reserved.",
			func() float64 { return float64(stats().GarbledReserved) }),
		metrics.Gauge("cerberus_seal_garbled_waiting", "Garbled calls that wait for memory.",
			func() float64 { return float64(stats().GarbledWaiting) }),
	)
}

// buyerOf returns [api.Config.BuyerOf], which is nil unless the node serves seals.
func (n *Node) buyerOf() func(abi.Address) abi.Address {
	if len(n.opts.Config.SealsOf) == 0 {
		return nil
	}
	return n.member.BuyerOf
}

// bookedAmount returns the amount of a receipt that the log has committed.
func (n *Node) bookedAmount(ctx context.Context, number uint64) (typed.Amount, error) {
	// A follower may not have applied the receipt yet.
	err := logbook.Retry(ctx, func() error {
		return n.book.Raft.Read(ctx, func(*state.View) error { return nil })
	})
	if err != nil {
		return 0, err
	}
	r, err := n.receipts.Get(ctx, number)
	if err != nil {
		return 0, err
	}
	return typed.Amount(r.Amount), nil
}
