package keyring

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/keycount"
)

const (
	// keyCountFolder has a [keycount.Counter] for each key name and Plan.
	keyCountFolder = "keycounts"
	keySeedLabel   = "cerberus client renewed key seed v1"
	ringNameLabel  = "cerberus client ring name v1"
)

// A Ring supplies the renewed keys for one Plan. The seed of each is a digest of the stored key,
// the Plan's name, and a nonce that changes after a number of scores. It is safe for concurrent
// use.
type Ring struct {
	keyring *Keyring
	// root orders the stored key alone.
	root Order
	// preparing is held by [Ring.PrepareNext].
	preparing sync.Mutex

	mu      sync.Mutex
	counter keycount.Counter
	// current is the latest key, to which the ring holds a reference. It has no seed before the first
	// claim.
	current Order
	// next, if it has a seed, is the prepared key whose nonce the counter draws next. The ring holds
	// a reference to it too.
	next Order
}

// NewRing returns a ring that counts in memory, and whose keys each open at most limit scores. The
// caller must close it.
func (r *Keyring) NewRing(root Order, plan string, limit int) *Ring {
	g := &Ring{keyring: r, current: root, counter: keycount.Counter{
		Dir: path.Join(keyCountFolder, root.Name, plan), Limit: limit, Rand: r.env.Rand,
	}}
	g.root = Order{Name: root.Name, Params: root.Params}
	g.detach()
	return g
}

// SharedRing returns the Keyring's own ring for a Plan. It counts in the store, so that other
// processes use the same key and need not upload another key set.
func (r *Keyring) SharedRing(root Order, plan string, limit int) *Ring {
	return r.sharedRing(root, plan, limit, "")
}

// sharedRing is [Keyring.SharedRing] with a count that holds only for one boot, unless that is "".
func (r *Keyring) sharedRing(root Order, plan string, limit int, boot string) *Ring {
	g := r.NewRing(root, plan, limit)

	r.renewedMu.Lock()
	defer r.renewedMu.Unlock()
	if existing, ok := r.rings[g.counter.Dir]; ok {
		return existing
	}

	// Without a key set, sharing saves nothing.
	if host, err := os.Hostname(); err == nil && !root.Need.IsEmpty() {
		g.counter.Store = r.env.Store
		g.counter.Host = host + boot
		g.current.Transient = false
	}
	r.rings[g.counter.Dir] = g
	return g
}

// bootID distinguishes the boots of a Linux machine, and is empty elsewhere. Machines that start
// from one image or cache have the same name, and would all continue the same count.
func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}

// BrainRing is [Keyring.SharedRing] for those Plans of a public Brain that need the ordered keys.
// The versions of a Brain thus share a key set, if they can.
func (r *Keyring) BrainRing(root Order, brain string, limit int) *Ring {
	keys := root.cacheKey(root.Need.Level(root.Params))
	use := fmt.Appendf(nil, "%d %d", limit, root.Linger)
	name := abi.LabelledDigest(ringNameLabel, []byte(brain), []byte(keys), use)
	return r.sharedRing(root, hex.EncodeToString(name[:]), limit, bootID())
}

// Rotate makes the next claim begin a new key, from which on the ring counts in memory.
func (g *Ring) Rotate() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.detach()
}

func (g *Ring) detach() {
	g.counter.Store = new(base.MemStore)
	g.current.Transient = true
}

// Claim returns the key for a number of scores. The caller must release it, and the retired keys.
func (g *Ring) Claim(ctx context.Context, scores int) (key Order, retired []Order, err error) {
	root, err := g.keyring.Load(ctx, g.root)
	if err != nil {
		return Order{}, nil, err
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	old := g.current

	// The store may be read-only. If another machine is using it too, the two would replace each
	// other's key at every claim.
	nonce, replaced, err := g.counter.Claim(scores)
	foreign := func(other keycount.Record) bool { return other.Host != g.counter.Host }
	if err != nil || old.Renewed() && slices.ContainsFunc(replaced, foreign) {
		g.detach()
		if nonce, _, err = g.counter.Claim(scores); err != nil {
			return Order{}, nil, err
		}
	}

	for _, other := range replaced {
		retired = append(retired, g.derive(g.current, root, other.Nonce))
	}
	g.current = g.derive(g.current, root, nonce)
	if g.current.Seed != old.Seed {
		retired = append(retired, g.next)
		g.next = Order{}
		g.counter.Rand = g.keyring.env.Rand
	}

	g.keyring.Retain(g.current)
	return g.current, append(retired, old), nil
}

// derive returns o with the seed for a nonce, and adds a reference to that key.
func (g *Ring) derive(o Order, root *Keys, nonce []byte) Order {
	secret := root.Secret.Bytes()
	defer clear(secret)

	o.Seed = abi.LabelledDigest(keySeedLabel, secret, []byte(g.counter.Dir), nonce)
	g.keyring.Retain(o)
	return o
}

// PrepareNext generates and uploads the ring's first key, or the successor of one that is half
// used. It also uploads a key that the ring continues from the store. Claims continue meanwhile.
func (g *Ring) PrepareNext(ctx context.Context, upload func(*Keys) error) error {
	g.preparing.Lock()
	defer g.preparing.Unlock()

	g.mu.Lock()
	current, record := g.current, g.counter.Current()
	due := !g.next.Renewed() && (record.Nonce == nil || 2*record.Scores >= g.counter.Limit)
	g.mu.Unlock()

	continues := record.Nonce != nil && !current.Renewed()
	if !due && !continues || current.Need.IsEmpty() {
		return nil
	}

	r := g.keyring
	root, err := r.Load(ctx, g.root)
	if err != nil {
		return err
	}

	if continues {
		if err := g.adopt(ctx, g.derive(current, root, record.Nonce), upload); err != nil || !due {
			return err
		}
	}

	nonce := make([]byte, keycount.NonceBytes)
	if _, err := io.ReadFull(r.env.Rand, nonce); err != nil {
		return fmt.Errorf("generate a key nonce: %w", err)
	}

	// The key may never be used, so its set stays out of the store.
	next := g.derive(current, root, nonce)
	next.Transient = true
	keys, err := r.loadTransient(ctx, next)
	if err == nil {
		r.MarkTemporary(keys.Digest)
		err = upload(keys)
	}
	if err != nil {
		r.Release(ctx, next)
		return err
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	g.next = next
	g.counter.Rand = io.MultiReader(bytes.NewReader(nonce), r.env.Rand)
	return nil
}

// adopt uploads the stored count's key, and makes it the current one unless a claim has come first.
// It takes over the caller's reference.
func (g *Ring) adopt(ctx context.Context, key Order, upload func(*Keys) error) error {
	keys, err := g.keyring.Load(ctx, key)
	if err == nil {
		err = upload(keys)
	}

	g.mu.Lock()
	if !g.current.Renewed() {
		g.current, key = key, Order{}
	}
	g.mu.Unlock()

	g.keyring.Release(ctx, key)
	return err
}

// Close releases the keys of a ring from [Keyring.NewRing]. No other call may be in progress.
func (g *Ring) Close(ctx context.Context) { g.keyring.Release(ctx, g.current, g.next) }
