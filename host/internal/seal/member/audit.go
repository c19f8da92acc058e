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
// opens each envelope once, and runs until ctx ends.
func (m *Member) Audit(ctx context.Context) {
	for ctx.Err() == nil {
		m.audit(ctx)
		select {
		case <-m.changed:
		case <-time.After(auditInterval):
		case <-ctx.Done():
		}
	}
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

// lastingRefusal returns the refusal that every question to a seal gets here. It writes nothing,
// and ignores a missing envelope, which the replicated state shows.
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
	if _, err := m.terms(ctx, e); err == nil {
		return m.runner.checkMemory(e)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return e.invalid
}
