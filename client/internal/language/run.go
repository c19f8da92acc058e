package language

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/language/executor"
)

// memoryDefault is the default of [Options.MemoryBytes].
const memoryDefault = 8 << 30

// Options configure [Brain.Start].
type Options struct {
	// Local downloads the whole model and computes everything on this machine. The results are the
	// same as with a node.
	Local bool
	// KeepHints stores the constant part of a node's responses, which saves about a third of the
	// traffic and takes [Cost.HintBytes] in the store.
	KeepHints bool
	// MemoryBytes refuses a model for which this machine needs more memory; 0 means 8 GiB.
	MemoryBytes int64
}

// A Run is a language Brain that is ready to run. Nodes compute its matrix products on masked
// vectors, and the client checks each product and computes everything else.
//
// It is safe for concurrent use; answers are computed one at a time.
type Run struct {
	brain *Brain
	*languageModel
	pool *cores.Pool
	// products is remote, or the matrices in memory if remote is nil.
	products executor.Multiplier
	remote   *remote

	mu     ctxmutex.Mutex
	closed bool
}

// Start loads the model, and places its matrices on nodes unless it runs locally. The caller must
// call [Run.Close].
func (b *Brain) Start(ctx context.Context, opts Options) (_ *Run, err error) {
	defer b.conn.Closing(ctx, &err)
	cost := b.Cost()
	need, limit := cost.MemoryBytes, cmp.Or(opts.MemoryBytes, memoryDefault)
	if opts.Local {
		need = cost.LocalMemoryBytes
	} else if err := b.host.Agreed(); err != nil {
		return nil, err
	}
	if need > limit {
		return nil, fmt.Errorf("%w: Brain %s needs %d MB of memory on this machine, and the limit is %d "+
			"MB; `cerberus chat --memory-bytes` raises it", base.ErrRefused, b.Name, need/1e6, limit/1e6)
	}
	l := &Run{brain: b, pool: cores.New(0), mu: ctxmutex.New()}
	if l.languageModel, err = b.load(ctx, l.pool, opts.Local); err != nil {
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

// Local reports whether l computes without a node.
func (l *Run) Local() bool { return l.remote == nil }

// Warm starts to prepare the masks for the next prompt and the beginning of its answer, for example
// while the user types. It returns at once, and does nothing while an answer is computed.
// Preparation is paid whether or not the masks are used. Later answers also prepare their
// second block in advance, which avoids a pause after 64 tokens.
func (l *Run) Warm() {
	if !l.mu.TryLock() {
		return
	}
	defer l.mu.Unlock()
	if l.remote != nil && !l.closed {
		l.remote.warm()
	}
}

// WaitWarm returns when the masks that [Run.Warm] started to prepare are ready.
func (l *Run) WaitWarm(ctx context.Context) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.mu.Unlock()
	if l.remote == nil {
		return nil
	}
	return l.remote.supply.Wait(ctx)
}

// Usage sums up the calls of a [Run].
type Usage struct {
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
func (l *Run) Usage() Usage {
	if l.remote == nil {
		return Usage{}
	}
	return l.remote.usage()
}

// Close waits for a running answer, discards the unused masks, and asks the nodes to book the work.
// If that fails, they book it within ten minutes.
func (l *Run) Close(ctx context.Context) error {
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
func (l *Run) lock(ctx context.Context) error {
	if err := l.mu.LockContext(ctx); err != nil {
		return err
	}
	if l.closed {
		l.mu.Unlock()
		return base.ErrClosed
	}
	return nil
}
