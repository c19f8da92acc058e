package client

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/planmem"
)

// A question to a Brain that bootstraps takes minutes and gigabytes.

// checkMemory refuses the first question with a Plan for which this machine lacks the memory. Later
// ones reuse that memory.
func (b *Brain) checkMemory(ctx context.Context, d *derived) error {
	if !b.manifest.Bootstraps() {
		return nil
	}
	if err := b.mu.LockContext(ctx); err != nil {
		return err
	}
	defer b.mu.Unlock()
	keyBytes := d.plan.KeyNeed().Bytes(d.plan.Params)
	need, task, fix := planmem.Keys(d.plan)+keyBytes, "generating the keys of", ""
	if b.attest == AttestRerun {
		need, task, fix = planmem.Rerun(d.plan), "rerunning", ", or trust the node with --attest=none"
		if d.compiled != nil {
			need -= d.plan.Cost().EncodedBytes
		}
	}
	if free := b.client.freeMemory(); !d.fits && free < need {
		return fmt.Errorf("%w: %s Brain %s needs %d MB of memory, but this machine has %d MB "+
			"available: free some memory%s", ErrRefused, task, b.name, planmem.Megabytes(need), free/1e6,
			fix)
	}
	d.fits = true
	return nil
}

// checkDisk refuses to generate keys for bootstrapping that the store has no room for.
func (c *Client) checkDisk(o keyring.Order) error {
	dir, ok := c.config.Store.(*DirStore)
	if !ok || !o.Params.Bootstraps() {
		return nil
	}
	need := o.Need.Bytes(o.Params)
	if free, err := c.freeDisk(dir.Root()); err == nil && free < need {
		return fmt.Errorf("%w: the evaluation keys need %d MB in %s, which has %d MB available: free "+
			"some disk space", ErrRefused, planmem.Megabytes(need), dir.Root(), free/1e6)
	}
	return nil
}

// withLongTask marks ctx if the Plan bootstraps.
func (b *Brain) withLongTask(ctx context.Context, plan *fhe.Plan) context.Context {
	if !plan.Params.Bootstraps() {
		return ctx
	}
	return transport.WithLongTask(ctx, b.bootstrapEstimate(plan))
}

// bootstrapEstimate describes the duration of a Plan that bootstraps.
func (b *Brain) bootstrapEstimate(plan *fhe.Plan) string {
	took, format := b.usual.Result, "it usually takes %v"
	if b.sealed != nil {
		took = time.Duration(b.sealed.plans.Face().Cost.Steps) * ckks.StepTime
		format = "it takes a member roughly %v of CPU time"
	} else if took == 0 {
		took = time.Duration(squeeze.Work(plan)/squeeze.StepWork) * ckks.StepTime
		format = "it takes roughly %v of CPU time"
	}
	return fmt.Sprintf(format, took.Round(time.Second))
}

// rerunProgress returns a function that reports each further percent of a rerun, or nil unless the
// Plan bootstraps.
func (c *Client) rerunProgress(ctx context.Context, plan *fhe.Plan) func(done int) {
	if !plan.Params.Bootstraps() {
		return nil
	}
	total := len(plan.Steps)
	return func(done int) {
		e := Event{Phase: "rerun", Done: int64(done), Total: int64(total)}
		if done == total {
			e.Detail = "waiting for the node's result"
		}
		if 100*done/total > 100*(done-1)/total {
			c.event(ctx, e)
		}
	}
}

// interruptible returns the result of compile. The compiler cannot be cancelled, so a long
// compilation is left to finish in the background when ctx ends.
func (b *Brain) interruptible(
	ctx context.Context, compile func() (*derived, error),
) (*derived, error) {
	if !b.manifest.Bootstraps() {
		return compile()
	}
	b.client.event(ctx, Event{Phase: "compile Plan"})
	var d *derived
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		d, err = compile()
	}()
	select {
	case <-done:
		return d, err
	case <-ctx.Done():
		return nil, fmt.Errorf("compile: %w", ctx.Err())
	}
}
