package client

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
)

// A preload loads the module that a sealed Brain had at its last use, while [Client.Open] is still
// asking the node for the current one. It reads only the store and runs no guest, and its result
// counts only once that very module has passed the checks of Open.
type preload struct {
	cancel context.CancelFunc
	// done is closed when brain is set. That is nil unless a guest was loaded.
	done  chan struct{}
	brain *Brain
}

// startPreload starts a preload for a reference. The caller must stop it.
func (c *Client) startPreload(ctx context.Context, name string, pin *abi.Digest) *preload {
	ctx, cancel := context.WithCancel(ctx)
	p := &preload{cancel: cancel, done: make(chan struct{})}

	digest, ok := c.expectedModule(name, pin)
	if !ok {
		close(p.done)
		return p
	}

	go func() {
		defer close(p.done)
		p.brain = c.loadCached(ctx, digest)
	}()
	return p
}

// expectedModule returns the module that a reference is pinned to, if any.
func (c *Client) expectedModule(name string, pin *abi.Digest) (abi.Digest, bool) {
	if pin != nil {
		return *pin, true
	}

	pins, err := c.Pins()
	if err != nil {
		return abi.Digest{}, false
	}
	digest, ok := pins.Brains[pins.Clusters[c.conn.Addresses[0]]+"/"+name]
	return digest, ok
}

// loadCached returns a Brain that has only the guest of a sealed module in the cache. It returns
// nil on any failure, which the regular load then meets and reports.
func (c *Client) loadCached(ctx context.Context, digest abi.Digest) *Brain {
	module, err := c.conn.Store.Read(connection.CacheName(digest))
	if err != nil {
		return nil
	}

	manifest, err := abi.ModuleManifest(module)
	if err != nil || !manifest.IsSealed() || !abi.SumDigest(module).Equal(digest) {
		return nil
	}

	b := &Brain{client: c, module: digest, manifest: manifest, sealed: new(sealedBrain)}
	if b.way().load(ctx, module) != nil {
		return nil
	}
	return b
}

// giveTo waits for the preload, and gives its guest to a sealed Brain with the same module. It
// reports whether it has. p may be nil.
func (p *preload) giveTo(b *Brain) bool {
	if p == nil {
		return false
	}

	<-p.done
	if p.brain == nil || !p.brain.module.Equal(b.module) {
		return false
	}
	b.sandbox, b.recipe, b.tables = p.brain.sandbox, p.brain.recipe, p.brain.tables

	// The preload has not read the module's descriptions, so its form would give no notices.
	b.form = b.requestForm()
	return true
}

// stop waits until the preload no longer uses the store or the sandbox.
func (p *preload) stop() {
	p.cancel()
	<-p.done
}
