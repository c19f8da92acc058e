package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// Replies is the outcome of [Brain.AskMany].
type Replies struct {
	// Result describes the task that answered all requests. It has no answer of its own; bytes, times
	// and price are for all of them together.
	Result

	// List holds one reply for each request, in order.
	List []Reply `json:"answers"`
}

// Reply is the answer to one of several requests.
type Reply struct {
	Answer Answer `json:"answer"`
	// Precision is that of the answer, as in [Result].
	Precision *Precision `json:"precision,omitempty"`
	// Reasons is as in [Result].
	Reasons *Explanation `json:"why,omitempty"`
	// Err says why there is no answer.
	Err error `json:"-"`

	notices  []string
	notGiven *NotGiven
}

// ErrRoom is returned for more requests than a Brain answers at once.
var ErrRoom = errors.New("too many requests for one task")

// Places returns how many requests [Brain.AskMany] accepts with the same public arguments as the
// given request. A task has no more scores than its key may open, which is an eighth of the key's
// degree. If the Brain limits its error, each request takes as much room as that needs. The result
// is 1 for a Brain that answers one at a time: its vectors or its limit leave no room for another
// question, or it was registered before there were Plans for many.
func (b *Brain) Places(ctx context.Context, request []byte) (_ int, err error) {
	defer b.client.conn.Closing(ctx, &err)
	_, args, err := b.parse(request)
	if err != nil {
		return 0, err
	}
	layout, err := b.tableLayout(ctx, args)
	if err != nil {
		return 0, err
	}
	return layout.Rows(), nil
}

// deriveMany returns the Plan for many questions, or that for one if the Brain has no other.
func (b *Brain) deriveMany(ctx context.Context, args abi.Args) (*derived, error) {
	if err := b.unlessSealed("it has no tasks; ask about a table with AskRow"); err != nil {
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

// layout returns the arrangement of several questions in the Plan's vectors.
func (d *derived) layout() squeeze.Block {
	if layout, ok := squeeze.SideBySide(d.plan); ok {
		return layout
	}
	return squeeze.Block{Rows: squeeze.Places(d.program, d.plan)}
}

// AskMany is [Brain.Ask] for several requests with the same public arguments, up to the limit of
// [Brain.Places]. One task answers all of them, with one proof, at the cost of a single question.
// The task looks the same for any number of requests; only the delay before it reveals their
// number.
//
// A request that the module or its ranges refuse has an error in its place, and the others are
// answered. A document that is not a valid request is an error before anything is sent.
func (b *Brain) AskMany(ctx context.Context, requests [][]byte) (_ *Replies, err error) {
	defer b.client.conn.Closing(ctx, &err)
	if err := b.agreed(); err != nil {
		return nil, err
	}
	if len(requests) == 0 {
		return nil, fmt.Errorf("%w: there is no request", ErrUsage)
	}
	parsed, args, err := b.parseAll(requests)
	if err != nil {
		return nil, err
	}

	layout, err := b.tableLayout(ctx, args)
	if err != nil {
		return nil, err
	}
	if len(requests) > layout.Rows() {
		return nil, fmt.Errorf("%w: %w: %d were given, Brain %s takes %d", ErrUsage, ErrRoom,
			len(requests), b.name, layout.Rows())
	}

	return b.askParsed(ctx, parsed, args, layout.Packed(len(parsed)))
}

// askParsed has one task answer requests that fit into it, with [taskOptions.copies].
func (b *Brain) askParsed(
	ctx context.Context, requests []*hostcall.Request, args abi.Args, copies int,
) (*Replies, error) {
	task, err := b.runTask(ctx, requests, args, taskOptions{copies: copies})
	if err != nil {
		return nil, err
	}
	r, err := b.openTask(ctx, task)
	if err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("decode answers: %w", ctx.Err())
	}
	b.client.settle(ctx, r.Task, &r.Cost)
	return r, nil
}

// decryptPlaces returns the results at each place of a Plan.
func (b *Brain) decryptPlaces(
	ctx context.Context, d *derived, k *keyring.Keys, outputs map[string]fhe.Ciphertext,
) ([]scores, error) {
	if d.layout().Stride > 0 {
		return b.decryptSideBySide(ctx, d, k, outputs)
	}
	values, err := b.decrypt(ctx, d.plan, k, outputs)
	parts := make([]scores, d.layout().Rows)
	for place := range parts {
		parts[place] = make(scores, len(values))
		for name, v := range values {
			parts[place][name] = squeeze.Separate(v, place, len(parts))
		}
	}
	return parts, err
}

// parseAll reads requests, and returns the public arguments that all of them must have.
func (b *Brain) parseAll(requests [][]byte) (parsed []*hostcall.Request, args abi.Args, err error) {
	for i, request := range requests {
		req, own, err := b.parse(request)
		if err != nil {
			return nil, nil, fmt.Errorf("request %d: %w", i+1, err)
		}
		if i > 0 && !own.Equal(args) {
			return nil, nil, fmt.Errorf("%w: request %d has the public arguments %q, but the first has %q: "+
				"send them in separate tasks", ErrUsage, i+1, own.String(), args.String())
		}
		parsed, args = append(parsed, req), own
	}
	return parsed, args, nil
}
