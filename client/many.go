package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// Replies is the outcome of [Brain.AskMany].
type Replies struct {
	// Result is that of the task that answered all requests. It has no answer of its own; bytes,
	// times and price are for all of them together.
	Result

	// List is in the order of the requests.
	List []Reply `json:"answers"`
}

// Reply is the answer to one of several requests.
type Reply struct {
	Answer Answer `json:"answer"`
	// Precision is that of the answer, as in [Result].
	Precision *Precision `json:"precision,omitempty"`
	// Err says why there is no answer.
	Err error `json:"-"`
}

// ErrRoom is returned for more requests than a Brain answers at once.
var ErrRoom = errors.New("too many requests for one task")

// Places returns how many requests [Brain.AskMany] takes with the public arguments of this one. It
// is 1 for a Brain that answers one at a time: its vectors leave no room for another question, or
// it was registered before there were Plans for many.
func (b *Brain) Places(ctx context.Context, request []byte) (_ int, err error) {
	defer b.client.closing(ctx, &err)
	_, args, err := b.parse(request)
	if err != nil {
		return 0, err
	}
	d, err := b.deriveMany(ctx, args)
	if err != nil {
		return 0, err
	}
	return d.places(), nil
}

// deriveMany returns the Plan for many questions, or that for one if the Brain has no other.
func (b *Brain) deriveMany(ctx context.Context, args abi.Args) (*derived, error) {
	if err := b.oneByOne(); err != nil {
		return nil, err
	}
	one, err := b.derive(ctx, args)
	if err != nil {
		return nil, err
	}
	registered := 0
	for _, ref := range b.info.GetPlans() {
		registered += count(sameArgs(ref, args))
	}
	if registered < 2 {
		return one, nil
	}
	many, err := b.deriveFor(ctx, args, true)
	if errors.Is(err, ErrRefused) || errors.Is(err, ErrVerification) {
		return one, nil // the others are of older compilers
	}
	return many, err
}

// places returns how many questions the Plan answers at once.
func (d *derived) places() int { return squeeze.Places(d.program, d.plan) }

// AskMany is [Brain.Ask] for several requests with the same public arguments, at most as many as
// [Brain.Places] says. One task answers all of them, with one proof, for what a single question
// costs. It is the same task for one request and for many; only the time before it tells of their
// number.
//
// A request that the module or its ranges refuse has an error in its place, and the others are
// answered. The requests share a gas limit: if the module exhausts it on some of them, the later
// ones are refused. A document that is not a valid request is an error before anything is sent.
func (b *Brain) AskMany(ctx context.Context, requests [][]byte) (_ *Replies, err error) {
	defer b.client.closing(ctx, &err)
	if err := b.agreed(); err != nil {
		return nil, err
	}
	r := &Replies{Result: Result{
		Brain: b.name, Module: b.module, Attestation: Attestation{State: AttestationNone},
	}}
	watch := stopwatch{now: b.client.now, last: b.client.now()}
	started := watch.last
	all, err := b.gather(ctx, requests)
	if err != nil {
		return nil, err
	}
	r.PublicArguments, r.Work = argsMap(all.args), squeeze.Work(all.plan)
	watch.lap(&r.Timings.Encode)
	sent, outputs, err := b.exchange(ctx, &all.encoded, &watch, &r.Result)
	if err != nil {
		return nil, err
	}
	values, err := b.decrypt(ctx, all.plan, sent.keys, outputs)
	if err != nil {
		return nil, err
	}
	r.List = b.decodeAll(ctx, all.questions, all.separate(values), sent.evidence)
	if ctx.Err() != nil {
		return nil, fmt.Errorf("decode answers: %w", ctx.Err())
	}
	watch.lap(&r.Timings.Decrypt)
	r.Timings.Total = millis(b.client.now().Sub(started))
	b.client.settle(ctx, r.Task, &r.Cost)
	return r, nil
}

// gathered are several requests in the vectors of one Plan.
type gathered struct {
	encoded

	questions []*encoded
}

// separate returns the results of each request.
func (g *gathered) separate(values scores) []scores {
	parts := make([]scores, len(g.questions))
	for place := range parts {
		parts[place] = make(scores, len(values))
		for name, v := range values {
			parts[place][name] = squeeze.Separate(v, place, g.places())
		}
	}
	return parts
}

// gather encodes all requests and checks them: a value for which the Plan has no room would spoil
// the answers to the others. In places without a question that passed is a copy of one that did.
func (b *Brain) gather(ctx context.Context, requests [][]byte) (*gathered, error) {
	if len(requests) == 0 {
		return nil, fmt.Errorf("%w: there is no request", ErrUsage)
	}
	args, err := b.sameArguments(requests)
	if err != nil {
		return nil, err
	}
	d, err := b.deriveMany(ctx, args)
	if err != nil {
		return nil, err
	}
	if most := d.places(); len(requests) > most {
		return nil, fmt.Errorf("%w: %w: %d were given, Brain %s takes %d", ErrUsage, ErrRoom,
			len(requests), b.name, most)
	}
	all := &gathered{encoded: encoded{derived: d, args: args}}
	if all.questions, err = b.encodeAll(ctx, requests, false); err != nil {
		return nil, err
	}
	var fit *encoded
	for _, one := range all.questions {
		one.derived = d
		if err := b.check(ctx, one); err != nil {
			return nil, err
		}
		if one.refused == nil {
			fit = one
		}
	}
	if fit == nil {
		fit = all.questions[0]
	}
	all.inputs = make(map[string][]float64)
	for name := range fit.inputs {
		vectors := make([][]float64, d.places())
		for place := range vectors {
			vectors[place] = fit.inputs[name]
			if place < len(requests) && all.questions[place].refused == nil {
				vectors[place] = all.questions[place].inputs[name]
			}
		}
		all.inputs[name] = squeeze.Interleave(vectors, len(vectors))
	}
	return all, nil
}

// sameArguments returns the public arguments that all requests have.
func (b *Brain) sameArguments(requests [][]byte) (args abi.Args, err error) {
	for i, request := range requests {
		_, own, err := b.parse(request)
		if err != nil {
			return nil, fmt.Errorf("request %d: %w", i+1, err)
		}
		if i > 0 && !own.Equal(args) {
			return nil, fmt.Errorf("%w: request %d has the public arguments %q, but the first has %q: send "+
				"them in separate tasks", ErrUsage, i+1, own.String(), args.String())
		}
		args = own
	}
	return args, nil
}
