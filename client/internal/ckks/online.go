package ckks

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
)

// keyUploadLifetime is how long blocks with failover assume that the cluster still has a key set.
const keyUploadLifetime = time.Minute

// A keyUpload records when the cluster had a key set.
type keyUpload struct {
	set abi.Digest
	at  time.Time
}

// ensureKeys uploads the key set, unless the cluster has it. A block with failover relies on a
// recent upload of its session instead of asking a node. If the set has been revoked since, the
// member says so, and the exchange calls Restore.
func (q *query) ensureKeys(ctx context.Context) error {
	session := q.table.cfg.Prepared
	if !q.block.Failover || session == nil {
		return q.sendKeys(ctx)
	}

	now := session.cfg.Env.Now()
	session.mu.Lock()
	last := session.uploads[q.plan.name]
	session.mu.Unlock()
	if last.set == q.keys.Digest && now.Sub(last.at) < keyUploadLifetime {
		return nil
	}

	if err := q.sendKeys(ctx); err != nil {
		return err
	}

	session.mu.Lock()
	defer session.mu.Unlock()
	session.uploads[q.plan.name] = keyUpload{q.keys.Digest, now}
	return nil
}

// cleanUp calls a function that revokes blobs. A block with failover does not wait for it, because
// a revocation needs a leader. Its session waits when it is closed.
func (t *Table) cleanUp(b *exchange.Block, revoke func()) {
	if b.Failover && t.cfg.Prepared != nil {
		t.cfg.Prepared.cleanups.Go(revoke)
		return
	}
	revoke()
}
