package member

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// The clients' key sets of all seals share one cache, which has the memory that the compiled
// programs leave free. Keys never evict a program, because compiling takes much longer than loading
// keys. A key set is public and independent of any model, so it may outlive a seal.

// A keyID identifies a loaded key set. It includes the properties of the face that loading checks,
// so a call to another seal can neither skip those checks nor make a valid load fail.
type keyID struct {
	digest abi.Digest
	params string
	bytes  int64
}

// newKeyCache returns a cache that always keeps the newest key set.
func newKeyCache(bytesMax int64) *registry.Cache[keyID, fhe.LoadedKeys] {
	cache := registry.NewCache[keyID, fhe.LoadedKeys](bytesMax)
	return cache.KeepNewest(func(keyID, fhe.LoadedKeys) bool { return true })
}

// keyCacheFor returns the cache for the worker of a Plan with a face.
func (r *runner) keyCacheFor(f *face.Face) worker.KeyCache {
	params, bytes := f.Params.Name(), f.Keys.Bytes(f.Params)

	return func(
		ctx context.Context, digest abi.Digest,
		load func(context.Context) (fhe.LoadedKeys, int64, error),
	) (fhe.LoadedKeys, error) {
		defer r.trimKeys()

		id := keyID{digest: digest, params: params, bytes: bytes}
		return r.keys.Get(ctx, id, func(ctx context.Context) (fhe.LoadedKeys, int64, error) {
			r.keyMisses.Add(1)
			return load(ctx)
		})
	}
}

// trimKeys evicts the least recently used key sets until the others fit beside the programs, and
// beside the part of the large runs that exceeds the spare memory. One key set always stays.
func (r *runner) trimKeys() {
	room := r.MemoryBytes - r.programs.Bytes() - max(0, r.runBytes.Load()-r.SpareBytes)
	for r.keys.Bytes() > room {
		if !r.keys.Shrink() {
			return
		}
	}
}

// Expire evicts the key sets that have not been used since its previous call. A client that leaves
// does not revoke its keys. Programs stay, so that a call that fails over finds the member ready.
func (m *Member) Expire() { m.runner.keys.Expire(nil) }

// ProgramBytes returns the memory that is charged for the compiled programs.
func (m *Member) ProgramBytes() int64 { return m.runner.programs.Bytes() }

// forgetKeys evicts the key set with a digest. Clients revoke a renewed key after a few thousand
// scores, so a long table would otherwise fill the cache with keys that are never used again.
func (r *runner) forgetKeys(digest abi.Digest) {
	r.keys.RemoveFunc(func(id keyID, _ fhe.LoadedKeys) bool { return id.digest == digest })
}
