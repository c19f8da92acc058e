package keyring

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// revokeTimeout bounds the wait for a revocation. A key set that stays expires in time.
const revokeTimeout = 5 * time.Second

// revokeRetryDelay is the least time until an unanswered revocation of a lingering set is repeated.
const revokeRetryDelay = time.Minute

// Retain adds a reference to a renewed key.
func (r *Keyring) Retain(o Order) {
	r.renewedMu.Lock()
	defer r.renewedMu.Unlock()
	r.refs[o.Seed]++
}

// Recover returns a root's renewed key with a seed from a journal or a receipt, and adds a
// reference to it. Other processes may still use that key, so its release revokes nothing.
func (r *Keyring) Recover(root Order, seed abi.Digest) Order {
	root.Seed, root.Transient, root.Linger = seed, true, UntilExpiry
	r.Retain(root)
	return root
}

// Release drops a reference to each of the keys that is a renewed one. After the last, it deletes
// the key from memory, and its key set from the store and, after [Order.Linger], the cluster.
func (r *Keyring) Release(ctx context.Context, orders ...Order) {
	for _, o := range orders {
		if !o.Renewed() {
			continue
		}

		switch set := r.unref(o); {
		case set.IsZero(), o.Linger == UntilExpiry:
		case o.Linger > 0:
			r.revokeAfter(set, o.Linger)
		default:
			r.Revoke(ctx, set)
		}
	}
}

// A lingeringSet is a released key set that is still in the cluster.
type lingeringSet struct {
	digest abi.Digest
	due    time.Time
}

func (r *Keyring) revokeAfter(set abi.Digest, delay time.Duration) {
	r.renewedMu.Lock()
	defer r.renewedMu.Unlock()
	r.lingering = append(r.lingering, lingeringSet{set, r.env.Now().Add(delay)})
}

// RevokeDue revokes the oldest lingering key set, if its time has passed. One for each call bounds
// the delay, and suffices if every claim is followed by a call.
func (r *Keyring) RevokeDue(ctx context.Context) {
	var set abi.Digest
	r.renewedMu.Lock()
	if len(r.lingering) > 0 && !r.env.Now().Before(r.lingering[0].due) {
		set = r.lingering[0].digest
		r.lingering = r.lingering[1:]
	}
	r.renewedMu.Unlock()

	if !set.IsZero() && !r.revoke(ctx, set) {
		r.revokeAfter(set, revokeRetryDelay)
	}
}

// unref drops a reference. After the last, it deletes the key from memory and from the store, and
// returns the digest of its key set, if either had one.
func (r *Keyring) unref(o Order) abi.Digest {
	r.renewedMu.Lock()
	defer r.renewedMu.Unlock()

	r.refs[o.Seed]--
	if r.refs[o.Seed] != 0 {
		return abi.Digest{}
	}
	delete(r.refs, o.Seed)

	r.mu.Lock()
	defer r.mu.Unlock()

	file := o.file(o.mark(), o.Need.Level(o.Params))
	k := *cmp.Or(r.cached(o), new(Keys))
	if k.Digest.IsZero() {
		_, _ = r.loadKeySet(&k, file) // An unreadable set cannot be revoked.
	}

	_ = r.env.Store.Remove(file)
	r.wipe(o.cachePrefix())
	return k.Digest
}

// Revoke deletes a key set from the cluster, even if ctx has ended.
func (r *Keyring) Revoke(ctx context.Context, set abi.Digest) {
	if r.revoke(ctx, set) {
		r.temporary.Delete(set)
	}
}

// revoke reports whether a node has responded.
func (r *Keyring) revoke(ctx context.Context, set abi.Digest) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revokeTimeout)
	defer cancel()

	_, err := r.blobs.RevokeBlob(ctx, &cerberusv1.RevokeBlobRequest{Digest: set[:]})
	return !base.Unanswered(err)
}

// MarkTemporary marks a key set that may never be used after this process.
func (r *Keyring) MarkTemporary(set abi.Digest) { r.temporary.Store(set, nil) }

// IsTemporary reports whether a key set is temporary, and has not been revoked yet.
func (r *Keyring) IsTemporary(set abi.Digest) bool {
	_, found := r.temporary.Load(set)
	return found
}

// RevokeTemporary revokes the temporary key sets, and forgets all seeds. A client calls it before
// it closes its connections.
func (r *Keyring) RevokeTemporary() {
	r.renewedMu.Lock()
	clear(r.rings)
	clear(r.refs)
	r.renewedMu.Unlock()

	var wg sync.WaitGroup
	for key := range r.temporary.Range {
		if set, _ := key.(abi.Digest); !set.IsZero() {
			wg.Go(func() { r.Revoke(context.Background(), set) })
		}
	}
	wg.Wait()
}
