package client

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/language/executor"
)

// languageMemoryDefault is the default of [LanguageOptions.MemoryBytes].
const languageMemoryDefault = 8 << 30

// LanguageOptions configure [Brain.Language].
type LanguageOptions struct {
	// Local downloads the whole model and computes everything on this machine. The results are the
	// same as with a node.
	Local bool
	// KeepHints stores the constant part of a node's responses, which saves about a third of the
	// traffic and takes [LanguageCost.HintBytes] in the store.
	KeepHints bool
	// MemoryBytes refuses a model for which this machine needs more memory; 0 means 8 GiB.
	MemoryBytes int64
}

// Language is a language Brain that is ready to run. Nodes compute its matrix products on masked
// vectors, and the client checks each product and computes everything else.
//
// It is safe for concurrent use; answers are computed one at a time.
type Language struct {
	brain *Brain
	*languageModel
	pool *cores.Pool
	// products is remote, or the matrices in memory if remote is nil.
	products executor.Multiplier
	remote   *remote

	mu     ctxmutex.Mutex
	closed bool
}

// Language prepares a Brain for which [abi.Manifest.IsLanguage] is true. At first use it reads the
// whole model from a node and stores the keys with which it checks products; [Brain.LanguageCost]
// reports the sizes beforehand. The caller must call [Language.Close].
//
// The price of a language Brain, and [Payment.MaxPrice], are for a block: the work for 64 slots.
func (b *Brain) Language(ctx context.Context, opts LanguageOptions) (_ *Language, err error) {
	defer b.client.conn.Closing(ctx, &err)
	cost, err := b.LanguageCost()
	if err != nil {
		return nil, err
	}
	need, limit := cost.MemoryBytes, cmp.Or(opts.MemoryBytes, languageMemoryDefault)
	if opts.Local {
		need = cost.LocalMemoryBytes
	} else if err := b.agreed(); err != nil {
		return nil, err
	}
	if need > limit {
		return nil, fmt.Errorf("%w: Brain %s needs %d MB of memory on this machine, and the limit is %d "+
			"MB; `cerberus chat --memory-bytes` raises it", ErrRefused, b.name, need/1e6, limit/1e6)
	}
	l := &Language{brain: b, pool: cores.New(0), mu: ctxmutex.New()}
	if l.languageModel, err = b.loadLanguage(ctx, l.pool, opts.Local); err != nil {
		l.pool.Close()
		return nil, err
	}
	if opts.Local {
		l.products = l.local
		return l, nil
	}
	l.remote = newRemote(ctx, b, l.keys, opts.KeepHints)
	l.products = l.remote
	if err := l.remote.place(ctx); err != nil {
		_ = l.Close(ctx) // nothing was paid yet
		return nil, err
	}
	return l, nil
}

// OpenBuilt opens a language Brain from the files that `cerberus brain import` or `cerberus brain
// build` wrote, without a cluster. It runs only with [LanguageOptions.Local].
func (c *Client) OpenBuilt(ctx context.Context, module, model []byte) (_ *Brain, err error) {
	defer c.conn.Closing(ctx, &err)
	b := &Brain{
		client: c, module: abi.SumDigest(module), mu: ctxmutex.New(),
		again: newRepeater(),
	}
	if b.manifest, err = abi.ModuleManifest(module); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	b.name = b.manifest.Name
	b.texts, b.textsErr = about.Read(module)
	if !b.manifest.IsLanguage() {
		return nil, b.notLanguage()
	}
	if err := checkParts(b.manifest.Model, model); err != nil {
		return nil, err
	}
	if err := b.loadGraph(ctx, module); err != nil {
		return nil, err
	}
	b.language.built = model
	return b, nil
}

// OpenStored is [Client.OpenBuilt] for a module and a model that are in the store or in one of the
// sources. It returns [ErrMissing] if one of their blobs is not.
func (c *Client) OpenStored(
	ctx context.Context, digest abi.Digest, sources ...Source,
) (*Brain, error) {
	module, err := c.find(digest, abi.ModuleBytesMax, sources)
	if err != nil {
		return nil, err
	}
	var model []byte
	if m, err := abi.ModuleManifest(module); err == nil && m.IsLanguage() {
		for _, part := range m.Model.Blobs() {
			data, err := c.find(part.Digest, part.Bytes, sources)
			if err != nil {
				return nil, err
			}
			model = append(model, data...)
		}
	}
	return c.OpenBuilt(ctx, module, model)
}

// checkParts refuses a model other than the one that the manifest pins.
func checkParts(m *abi.Model, model []byte) error {
	ok := int64(len(model)) == m.Size()
	for _, part := range m.Blobs() {
		if ok = ok && abi.SumDigest(model[:part.Bytes]).Equal(part.Digest); !ok {
			return fmt.Errorf("%w: the model file is corrupt or belongs to another module; import or "+
				"build the Brain again", ErrVerification)
		}
		model = model[part.Bytes:]
	}
	return nil
}

func (b *Brain) notLanguage() error {
	return fmt.Errorf("%w: Brain %s is not a language model; use `cerberus ask %[2]s`", ErrUsage, b.name)
}

// Brain returns the Brain that l runs.
func (l *Language) Brain() *Brain { return l.brain }

// Local reports whether l computes without a node.
func (l *Language) Local() bool { return l.remote == nil }

// Warm starts to prepare the masks for the next prompt and the beginning of its answer, for example
// while the user types. It returns at once, and does nothing while an answer is computed.
// Preparation is paid whether or not the masks are used. Later answers also prepare their
// second block in advance, which avoids a pause after 64 tokens.
func (l *Language) Warm() {
	if !l.mu.TryLock() {
		return
	}
	defer l.mu.Unlock()
	if l.remote != nil && !l.closed {
		l.remote.warm()
	}
}

// WaitWarm returns when the masks that [Language.Warm] started to prepare are ready.
func (l *Language) WaitWarm(ctx context.Context) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.mu.Unlock()
	if l.remote == nil {
		return nil
	}
	return l.remote.supply.Wait(ctx)
}

// LanguageUsage sums up the calls of a [Language].
type LanguageUsage struct {
	// Products is the number of matrix products that nodes computed and this client checked.
	Products int64 `json:"products"`
	// Sent and Received count the bytes of masks, vectors and hints.
	Sent     int64 `json:"sent_bytes"`
	Received int64 `json:"received_bytes"`
	// Blocks is the work of all calls, rounded up. Amount is its price in units, and is empty for a
	// free Brain.
	Blocks uint64 `json:"blocks"`
	Amount string `json:"amount,omitempty"`
	// Warnings name the nodes that failed or answered wrongly, and whose work other nodes took over.
	Warnings []string `json:"warnings,omitempty"`
}

// Usage returns the totals so far.
func (l *Language) Usage() LanguageUsage {
	if l.remote == nil {
		return LanguageUsage{}
	}
	return l.remote.usage()
}

// Close waits for a running answer, discards the unused masks, and asks the nodes to book the work.
// If that fails, they book it within ten minutes.
func (l *Language) Close(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil
	}
	l.closed = true
	l.pool.Close()
	if l.remote == nil {
		return nil
	}
	return l.remote.close(ctx)
}

// lock acquires exclusive use of the model.
func (l *Language) lock(ctx context.Context) error {
	if err := l.mu.LockContext(ctx); err != nil {
		return err
	}
	if l.closed {
		l.mu.Unlock()
		return ErrClosed
	}
	return nil
}
