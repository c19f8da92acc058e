package member

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// auditInterval is how often envelopes that could not be fetched are tried again.
	auditInterval = time.Minute
	// refusedMax is the bound of NodeHealth.refused_seals.
	refusedMax = 256
)

// Audit finds the seals that name this node and that it cannot serve, before any client asks. It
// opens each envelope once, warns of seals that expire, and runs until ctx ends.
func (m *Member) Audit(ctx context.Context) {
	var warned map[abi.Digest]time.Time
	for ctx.Err() == nil {
		m.audit(ctx)
		warned = m.warnOfExpiry(ctx, warned)
		select {
		case <-m.changed:
		case <-time.After(auditInterval):
		case <-ctx.Done():
		}
	}
}

// warnOfExpiry logs each seal of this member once a day during its last week. It takes and returns
// the day of each seal's latest warning.
func (m *Member) warnOfExpiry(
	ctx context.Context, before map[abi.Digest]time.Time,
) map[abi.Digest]time.Time {
	warned, now := map[abi.Digest]time.Time{}, m.cfg.Now()
	for _, text := range m.cfg.Cluster.Records() {
		r := seal.Peek(text)
		if !r.HasMember(m.cfg.Key.Address()) || !r.ExpiresSoon(now) ||
			r.Check(m.cfg.Cluster.ID(), r.Name, now) != nil {
			continue
		}
		if warned[r.ID()] = seal.Day(now); !before[r.ID()].Equal(seal.Day(now)) {
			m.cfg.Log.WarnContext(ctx, "a seal expires soon; its author renews it with `cerberus seal set`",
				"seal", r.Name, "author", r.Author, "last_day", r.LastDay.Format(time.DateOnly))
		}
	}
	return warned
}

// Refused returns the latest findings of [Member.Audit]. The caller must not modify them.
func (m *Member) Refused() []*cerberusv1.RefusedSeal {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.unserved
}

func (m *Member) audit(ctx context.Context) {
	var list []*cerberusv1.RefusedSeal
	for _, text := range m.cfg.Cluster.Records() {
		if r := seal.Peek(text); !r.HasMember(m.cfg.Key.Address()) ||
			r.Check(m.cfg.Cluster.ID(), r.Name, m.cfg.Now()) != nil {
			continue
		}
		if refusal, ok := errors.AsType[*api.Error](m.lastingRefusal(ctx, text)); ok {
			digest := abi.SumDigest(text)
			list = append(list, &cerberusv1.RefusedSeal{Digest: digest[:], Reason: string(refusal.Reason)})
		}
	}
	m.prune() // a seal may have been removed meanwhile
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unserved = list[:min(len(list), refusedMax)]
}

// lastingRefusal returns the refusal that every question to a seal gets here. It ignores a missing
// envelope, which the replicated state shows. It writes only the link to the seal's secret, for a
// member that was absent when the author asked it to confirm.
func (m *Member) lastingRefusal(ctx context.Context, text []byte) error {
	e, err := m.entry(text)
	if err != nil {
		return err
	}
	if err := m.store.db.View(func(tx *bbolt.Tx) error {
		_, err := checkSerial(tx, e.record)
		return err
	}); err != nil {
		return err
	}
	if t, err := m.terms(ctx, e); err == nil {
		_ = m.store.link(e.record.ID(), t.secret) // The next audit tries again.
		return m.runner.checkMemory(e)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return e.invalid
}
