package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/phases"
)

// publicWay asks a Brain whose model everybody has. A request becomes a task (task_run.go) of a
// Plan (derive.go) under a key (renewal.go), which is sent and awaited (task_send.go). Its proof
// (attest.go) or rerun (rerun.go) is checked before the outputs are decrypted (encrypt.go) and
// rounded (rounding.go). The rows of a table share a task (many.go), in as many copies as the
// Brain's limit of the error needs (many_layout.go).
type publicWay struct{ brain *Brain }

func (w publicWay) load(ctx context.Context, module []byte) (err error) {
	b := w.brain
	b.loadTableGuest = b.fastestGuest(module)
	if b.sandbox, err = b.client.sandbox.Load(ctx, module); err != nil {
		return effort.SandboxError("load module", err)
	}

	if b.manifest.Model == nil {
		return nil
	}

	b.client.event(ctx, Event{Phase: phases.FetchModel})
	model, err := b.client.conn.Cached(ctx, b.manifest.Model.Digest, b.manifest.Model.Bytes)
	if err != nil {
		return fmt.Errorf("fetch model: %w", err)
	}
	b.model = fhe.ReadModel(model)
	return nil
}

func (w publicWay) plan(ctx context.Context, args abi.Args, key planKey) (*derived, error) {
	b := w.brain

	// Recompile a cached Plan that is corrupt or no longer registered before blaming the node.
	if d, err := b.cachedPlan(key); err == nil && b.checkRegistered(args, d) == nil {
		return d, nil
	}
	return b.compile(ctx, args, key.many, b.checkRegistered)
}

func (w publicWay) ask(ctx context.Context, request []byte) (*Result, error) {
	b := w.brain
	parsed, args, err := b.parse(request)
	if err != nil {
		return nil, err
	}

	task, err := b.runTask(ctx, []*hostcall.Request{parsed}, args, taskOptions{})
	if err != nil {
		return nil, err
	}

	replies, err := b.openTask(ctx, task)
	b.client.settle(ctx, replies.Task, &replies.Cost) // also without an answer: the node sees the call
	if err != nil {
		return nil, noAnswer(err)
	}

	reply := replies.of(0)
	return reply.result, reply.err
}

func (w publicWay) askAhead(ctx context.Context, table *Rows, i int) error {
	return w.brain.askAhead(ctx, table, i)
}

func (w publicWay) newPlanner(table Stream, log *journal.Journal, _ []control) jobPlanner {
	return &publicStream{
		brain: w.brain, sharing: w.brain.sharingOf(&table), journal: log, store: log.StoreID(),
		withdrawn: table.Withdrawn, unconfirmed: make(map[int][]byte),
	}
}

func (w publicWay) prepare(ctx context.Context, _ *Session, first bool) error {
	b := w.brain
	if first {
		for _, args := range b.manifest.Combinations() {
			if err := w.prepareFor(ctx, args); err != nil {
				return err
			}
		}
	}

	if b.roundsScores() {
		return b.prepareRenewedKeys(ctx)
	}
	return nil
}

// prepareFor calibrates the module, and uploads the stored key's set for a deep Brain.
func (w publicWay) prepareFor(ctx context.Context, args abi.Args) error {
	b := w.brain
	d, err := b.preparePlan(ctx, args)
	if err != nil || b.roundsScores() {
		return err
	}

	k, err := b.keysFor(ctx, d.plan)
	if err != nil {
		return err
	}
	_, err = b.uploadAll(ctx, b.client.conn.Blobs, k, nil, new(Bytes))
	return err
}
