package client

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// taskOptions configure [Brain.runTask].
type taskOptions struct {
	// copies is the number of places that each request takes in the Plan for many questions. 0 selects
	// the Plan for one.
	copies int

	journaled
}

// journaled is the part of a task that a journal records. It is zero without a journal.
type journaled struct {
	// entry has the nonce that makes the task repeatable: the same rows then give the same task.
	entry journal.Entry
	// resumed means that the entry names the task's key. Otherwise record must store the entry with
	// the new key before anything is sent.
	resumed bool
	record  func(journal.Entry) error
}

// A finishedTask is a task whose outputs have arrived and passed their check.
type finishedTask struct {
	Replies

	questions []*encoded
	sent      sending
	outputs   map[string]fhe.Ciphertext
	grids     *stated.Grids
	watch     base.Stopwatch
	started   time.Time
}

// runTask has one task answer requests with the same public arguments. It decrypts nothing.
//
// Every request is checked first: a value for which the Plan has no room would spoil the answers to
// the others.
func (b *Brain) runTask(
	ctx context.Context, requests []*hostcall.Request, args abi.Args, o taskOptions,
) (_ *finishedTask, err error) {
	t := &finishedTask{started: b.client.conn.Now(), watch: base.StartStopwatch(b.client.conn.Now)}
	derive := b.derive
	if o.copies > 0 {
		derive = b.deriveMany
	}
	b.client.event(ctx, Event{Phase: "encode"})
	d, err := derive(ctx, args)
	if err != nil {
		return nil, err
	}
	if t.grids, err = b.gridsOfCopies(ctx, d, args, max(o.copies, 1)); err != nil {
		return nil, err
	}
	if t.questions, err = b.encodeAll(ctx, requests, args, false); err != nil {
		return nil, err
	}
	for _, q := range t.questions {
		q.derived = d
		if err := b.check(ctx, q); err != nil {
			return nil, err
		}
	}
	t.sent = sending{encoded: t.questions[0]}
	if o.copies > 0 {
		inputs := ckks.Pack(d.plan.Inputs, d.layout(), stated.Repeat(plaintexts(t.questions), o.copies))
		t.sent = sending{encoded: &encoded{derived: d, args: args, inputs: inputs}, copies: o.copies}
	}
	t.sent.nonce, t.sent.rows, t.sent.journaled = o.entry.Nonce, len(requests), o.journaled
	t.Result = Result{
		Brain: b.name, Module: b.module, Attestation: Attestation{State: AttestationNone},
		PublicArguments: argsMap(args), Work: squeeze.Work(d.plan), Version: b.manifest.Version,
		ClientOnly: b.clientOnlyFor(args),
	}
	t.watch.Lap(&t.Timings.Encode)

	defer b.releaseKey(ctx, &t.sent)
	t.outputs, err = b.exchange(ctx, &t.sent, &t.watch, &t.Result)
	return t, err
}

// openTask decrypts and decodes the outputs of a task. Its error does not depend on the requests.
// With an error, the replies have no list.
func (b *Brain) openTask(ctx context.Context, t *finishedTask) (_ *Replies, err error) {
	t.watch.Skip()
	replies := t.Replies
	values, err := b.decryptTask(ctx, t)
	if err != nil {
		return &replies, err
	}

	e := evidenceOf(t.Attestation)
	if t.grids != nil {
		e.bounds = round(t.grids, t.questions, values, e.rerun)
	}

	replies.List = b.decodeAll(ctx, t.questions, values, e)
	t.watch.Lap(&replies.Timings.Decrypt)
	replies.Timings.Total = base.Millis(b.client.conn.Now().Sub(t.started))
	return &replies, nil
}

// decryptTask returns the scores of each request of a task.
func (b *Brain) decryptTask(ctx context.Context, t *finishedTask) ([]scores, error) {
	// The task has released its key, since its caller may never open it.
	keys, err := b.client.secretOnly(ctx, t.sent.key)
	if err != nil {
		return nil, err
	}
	defer keys.Secret.Wipe()

	if t.sent.copies == 0 {
		values, err := b.decrypt(ctx, t.sent.plan, keys, t.outputs)
		return []scores{values}, err
	}

	places, err := b.decryptPlaces(ctx, t.sent.derived, keys, t.outputs)
	if err != nil {
		return nil, err
	}
	return stated.Means(places, t.sent.rows, t.sent.copies), nil
}
