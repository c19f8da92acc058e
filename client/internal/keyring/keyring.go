package keyring

import (
	"context"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A Keyring has the keys of one client. It is safe for concurrent use.
type Keyring struct {
	// CheckDisk, if not nil, can refuse to generate a key set for which the store has no room.
	CheckDisk func(Order) error

	env   *base.Env
	blobs cerberusv1connect.BlobServiceClient

	// generating is held while Load generates a transient key set. It is acquired before mu.
	generating ctxmutex.Mutex
	// mu guards the cache and the files, and is held while other keys are generated.
	mu ctxmutex.Mutex
	// cache has the loaded keys by [Order.cacheKey]. It is nil once the Keyring is closed.
	cache map[string]*Keys

	// renewedMu guards rings, refs and lingering. It is acquired before mu.
	renewedMu sync.Mutex
	// rings has the shared rings by their directories.
	rings map[string]*Ring
	// refs counts the references to each renewed key by its seed.
	refs map[abi.Digest]int
	// lingering has the key sets that [Keyring.RevokeDue] will revoke.
	lingering []lingeringSet

	// temporary has the digests of the key sets that [Keyring.RevokeTemporary] revokes.
	temporary sync.Map
}

// New returns a Keyring that revokes its key sets through blobs.
func New(env *base.Env, blobs cerberusv1connect.BlobServiceClient) *Keyring {
	return &Keyring{
		env: env, blobs: blobs, mu: ctxmutex.New(), cache: make(map[string]*Keys),
		rings: make(map[string]*Ring), refs: make(map[abi.Digest]int), generating: ctxmutex.New(),
	}
}

// Load returns the ordered secret key and key set, and generates them if necessary. It prefers the
// sufficient key set with the fewest levels.
func (r *Keyring) Load(ctx context.Context, o Order) (*Keys, error) {
	keys, err := r.load(ctx, o)
	if err == nil && o.Linger > 0 {
		// A prepared key set is now in use, and its tasks may outlast this process.
		r.temporary.Delete(keys.Digest)
	}
	return keys, err
}

func (r *Keyring) load(ctx context.Context, o Order) (*Keys, error) {
	if o.Transient && o.Renewed() && !o.Need.IsEmpty() && !r.isCached(o) {
		if err := r.generating.LockContext(ctx); err != nil {
			return nil, err
		}
		defer r.generating.Unlock()

		if !r.isCached(o) {
			return r.loadTransient(ctx, o)
		}
	}

	if err := r.mu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer r.mu.Unlock()

	if r.cache == nil {
		return nil, base.ErrClosed
	}
	cached := r.cached(o)
	if cached != nil && (cached.Set != nil || o.Need.IsEmpty()) {
		return cached, nil
	}

	k, level, err := r.build(ctx, o, cached)
	if err != nil {
		return nil, err
	}
	r.cache[o.cacheKey(level)] = k
	return k, nil
}

func (r *Keyring) isCached(o Order) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.cached(o) != nil
}

// loadTransient is Load for a transient key that no other goroutine is loading. It generates the
// key set without r.mu, so that questions under other keys continue.
func (r *Keyring) loadTransient(ctx context.Context, o Order) (*Keys, error) {
	k, level, err := r.build(ctx, o, nil)

	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		return nil, err
	}
	if r.cache == nil {
		k.Secret.Wipe()
		return nil, base.ErrClosed
	}

	r.cache[o.cacheKey(level)] = k
	return k, nil
}

// build reads or generates keys, and returns them with the highest level that their set covers. It
// reuses the secret key of trimmed, unless that is nil.
func (r *Keyring) build(ctx context.Context, o Order, trimmed *Keys) (*Keys, int, error) {
	k := &Keys{rand: r.env.Rand}
	var err error
	if trimmed != nil {
		k.Secret, k.mark = trimmed.Secret, trimmed.mark
	} else if k.Secret, k.mark, err = r.secretFor(ctx, o); err != nil {
		return nil, 0, err
	}
	if o.Need.IsEmpty() {
		return k, o.Params.MaxLevel(), nil
	}

	level, err := r.keySet(ctx, k, o)
	if err != nil && trimmed == nil {
		k.Secret.Wipe()
	}
	return k, level, err
}

// Secret returns a copy of the ordered secret key, which the caller must wipe. It works for a
// renewed key that has been released.
func (r *Keyring) Secret(ctx context.Context, o Order) (*lattigo.SecretKey, error) {
	secret, _, err := r.secretFor(ctx, o)
	return secret, err
}

// WrappingKey returns a key for storing the secrets of one of a root's tasks, which the label and
// the parts name. It also depends on the identity, because a root that an earlier release has used
// may be known to a node.
func (r *Keyring) WrappingKey(
	ctx context.Context, root Order, label string, parts ...[]byte,
) (abi.Digest, error) {
	keys, err := r.Load(ctx, Order{Name: root.Name, Params: root.Params})
	if err != nil {
		return abi.Digest{}, err
	}

	secret, identity := keys.Secret.Bytes(), r.env.Identity.Marshal()
	defer clear(secret)
	defer clear(identity)

	return abi.LabelledDigest(label, append([][]byte{secret, identity}, parts...)...), nil
}

// cached returns the sufficient keys in memory with the fewest levels, or nil. r.mu must be held.
func (r *Keyring) cached(o Order) *Keys {
	for level := o.Need.Level(o.Params); level <= o.Params.MaxLevel(); level++ {
		if k, ok := r.cache[o.cacheKey(level)]; ok {
			return k
		}
	}
	return nil
}

// wipe overwrites and forgets the cached keys with a prefix. r.mu must be held.
func (r *Keyring) wipe(prefix string) {
	for name, k := range r.cache {
		if strings.HasPrefix(name, prefix) {
			k.Secret.Wipe()
			delete(r.cache, name)
		}
	}
}

// Trim drops the key sets from memory. Load reads them from the store again.
func (r *Keyring) Trim() {
	r.mu.Lock()
	defer r.mu.Unlock()

	for name, k := range r.cache {
		r.cache[name] = &Keys{Secret: k.Secret, Digest: k.Digest, mark: k.mark, rand: k.rand}
	}
}

// Close overwrites the secret keys in memory.
func (r *Keyring) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.wipe("")
	r.cache = nil
}
