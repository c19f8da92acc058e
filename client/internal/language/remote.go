package language

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/language/supply"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/language/mask"
	"github.com/cerberus-host/cerberus/internal/language/talk"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

const (
	// prepareWorkers is the number of concurrent preparations: the client encrypts or checks one while
	// the node computes another.
	prepareWorkers = 2
	// retriesMax bounds the retries at one node during one answer.
	retriesMax = 12
	// clockJump is the change of the wall clock against the monotonic clock at which all masks are
	// discarded. It indicates that the machine was suspended, and a copy of it may have the same
	// masks.
	clockJump = 2 * time.Second
)

// remote computes matrix products with the help of nodes. It implements executor.Multiplier.
type remote struct {
	brain     *Brain
	stocks    []*mask.Stock
	supply    *supply.Supply
	stop      context.CancelFunc
	keepHints bool
	// warmed reports that the caller has asked for masks in advance.
	warmed bool
	// skew returns how far the wall clock has moved against the monotonic clock; lastSkew is its value
	// when the masks were last checked.
	skew     func() time.Duration
	lastSkew time.Duration

	products, sent, received atomic.Int64

	// placing is held while matrices are assigned to nodes.
	placing ctxmutex.Mutex
	// mu guards the fields below, and the failures and idle streams of the nodes.
	mu sync.Mutex
	// owners has the node of each matrix, or nil.
	owners   []*productNode
	nodes    []*productNode
	warnings []string
}

func newRemote(ctx context.Context, b *Brain, keys []*mask.Key, keepHints bool) *remote {
	start := b.conn.Now()
	r := &remote{
		brain: b, keepHints: keepHints, placing: ctxmutex.New(), owners: make([]*productNode, len(keys)),
		skew: func() time.Duration {
			now := b.conn.Now()
			return now.Round(0).Sub(start.Round(0)) - now.Sub(start)
		},
	}
	for _, key := range keys {
		r.stocks = append(r.stocks, mask.NewStock(key))
	}
	ctx, r.stop = context.WithCancel(context.WithoutCancel(ctx))
	r.supply = supply.New(ctx, b.Graph.Matrices, r, prepareWorkers)
	return r
}

// expect announces the most slots and outputs that follow. Nodes that failed before get another
// chance, unless they answered wrongly.
func (r *remote) expect(slots, outputs int) {
	r.checkClock()
	r.closeIdle()
	r.mu.Lock()
	for _, n := range r.nodes {
		if n.retries = 0; !errors.Is(n.failure, base.ErrVerification) {
			n.failure = nil
		}
	}
	r.mu.Unlock()
	r.supply.Expect(slots, outputs)
}

// warm prepares for a prompt of one block and the start of its answer. A stock holds two batches,
// so one that is nearly spent would leave too few masks for that.
func (r *remote) warm() {
	r.warmed = true
	for _, s := range r.stocks {
		s.Trim(supply.Reserve)
	}
	r.expect(2*mask.Batch, mask.Batch)
}

// settle ends the preparations, so that no call follows.
func (r *remote) settle(ctx context.Context) {
	r.supply.Expect(0, 0)
	_ = r.supply.Wait(ctx) // the masks are not needed yet
	r.closeIdle()
}

func (r *remote) checkClock() {
	if skew := r.skew(); (skew - r.lastSkew).Abs() > clockJump {
		r.lastSkew = skew
		for _, s := range r.stocks {
			s.Clear()
		}
	}
}

// Multiply implements executor.Multiplier. Each attempt takes new masks.
func (r *remote) Multiply(ctx context.Context, matrix int, y, x []int32) error {
	count := len(x) / r.brain.Graph.Matrices[matrix].Cols
	announce := count
	err := r.attempt(ctx, matrix, func(n *productNode) error {
		r.checkClock()
		if err := r.supply.Await(ctx, matrix, count); err != nil {
			return finalError{err}
		}
		r.supply.Use(matrix, announce)
		announce = 0
		return r.call(ctx, n, talk.Header{Matrix: matrix, Vectors: count}, func(send sender) error {
			return r.stocks[matrix].Multiply(y, x, func(request, response []byte) error {
				return send(request, response)
			})
		})
	})
	if err == nil {
		r.products.Add(int64(count))
	}
	return err
}

// Len implements supply.Stocks.
func (r *remote) Len(matrix int) int { return r.stocks[matrix].Len() }

// Prepare implements supply.Stocks.
func (r *remote) Prepare(ctx context.Context, matrix int) error {
	store, name := r.brain.conn.Store, r.brain.file("hints/"+strconv.Itoa(matrix))
	return r.attempt(ctx, matrix, func(n *productNode) error {
		if !r.keepHints {
			return r.prepare(ctx, n, matrix, nil, nil)
		}
		// A stored hint is checked like a node's. If the check fails, the node must send its own.
		_, _, size := r.brain.Shape(matrix).PrepareBytes()
		stored, err := store.Read(name)
		tried := err == nil && len(stored) == size
		if tried {
			if err := r.prepare(ctx, n, matrix, stored, nil); !errors.Is(err, mask.ErrCheck) {
				return err
			}
		}
		return r.prepare(ctx, n, matrix, nil, func(hint []byte) error {
			if tried && bytes.Equal(hint, stored) {
				return mask.ErrCheck // the stored hint was right, so the first response was wrong
			}
			if err := store.Write(name, hint); err != nil {
				return finalError{err}
			}
			return nil
		})
	})
}

// traffic returns the bytes for a number of slots and outputs, if no masks are in stock.
func (r *remote) traffic(slots, outputs int) (sum int64) {
	b := r.brain
	first := r.keepHints && !b.stored(b.file("hints/0"))
	for i, m := range b.Graph.Matrices {
		request, result, hint := b.Shape(i).PrepareBytes()
		vector, product := b.Shape(i).MultiplyBytes(1)
		uses := slots*m.PerSlot + outputs*m.PerOutput
		sum += int64(uses)*int64(vector+product) + int64(hint*count(first)) +
			int64(wholeBlocks(uses)/mask.Batch)*int64(request+result+hint*count(!r.keepHints))
	}
	return sum
}

// prepare makes one preparation. It uses the stored hint unless that is nil. If keep is not nil, it
// gets the node's hint once that is checked.
func (r *remote) prepare(
	ctx context.Context, n *productNode, matrix int, stored []byte, keep func([]byte) error,
) error {
	var received []byte
	header := talk.Header{Matrix: matrix, OmitHint: stored != nil}
	err := r.call(ctx, n, header, func(send sender) error {
		return r.stocks[matrix].Prepare(func(request, result, hint []byte) error {
			if stored != nil {
				copy(hint, stored)
				return send(request, result)
			}
			err := send(request, result, hint)
			if keep != nil {
				received = slices.Clone(hint)
			}
			return err
		})
	})
	if err != nil || keep == nil {
		return err
	}
	return keep(received)
}

// finalError marks an error that another attempt or another node cannot avoid.
type finalError struct{ error }

// attempt calls try with the node of a matrix until it succeeds. A node gets a few attempts, or one
// if it answers wrongly; then its matrices go to other nodes. Whether a check fails does not depend
// on the prompt, so a retry tells the nodes nothing.
func (r *remote) attempt(ctx context.Context, matrix int, try func(*productNode) error) error {
	var last *productNode
	for attempts := 0; ; {
		n, err := r.owner(ctx, matrix)
		if err != nil {
			return err
		}
		if n != last {
			last, attempts = n, 0
		}
		if err = try(n); err == nil {
			return nil
		}
		attempts++
		if final, ok := errors.AsType[finalError](err); ok {
			return final.error
		}
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("call %s: %w", n, ctx.Err())
		case errors.Is(err, base.ErrPrice) || r.brain.conn.Transport.Closed():
			return err
		case errors.Is(err, mask.ErrCheck):
			r.dismiss(n, fmt.Errorf("%w: %s returned a wrong product, which was not used; tell its "+
				"operator, and choose another node with --node", base.ErrVerification, n))
		case r.brain.conn.Transport.Link.Await(ctx, err) && r.mayRetry(n):
			attempts = 0
			r.closeIdle()
		case r.brain.conn.Transport.Link.GaveUp(err):
			r.dismiss(n, err)
			return err
		case attempts >= retry.AttemptsMax || errors.Is(err, errStalled) ||
			errors.Is(err, base.ErrVerification) || !r.mayRetry(n):
			r.dismiss(n, err)
		default:
			_ = ctxtime.Sleep(ctx, time.Duration(attempts-1)*retry.FirstPause)
		}
	}
}

// mayRetry counts a retry at a node and reports whether the answer has any left. Failed calls are
// paid too, so a node must not be able to fail each of them once.
func (r *remote) mayRetry(n *productNode) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	n.retries++
	return n.retries <= retriesMax
}

func (r *remote) usage() Usage {
	u := Usage{
		Products: r.products.Load(), Sent: r.sent.Load(), Received: r.received.Load(),
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	u.Warnings = slices.Clone(r.warnings)
	sum := typed.Amount(0)
	for _, n := range r.nodes {
		if n.meter == nil {
			continue
		}
		blocks, text := n.meter.Paid()
		amount, _ := typed.ParseAmount(text) // it is empty for a free Brain
		u.Blocks, sum = u.Blocks+blocks, sum+amount
	}
	if sum > 0 {
		u.Amount = sum.String()
	}
	return u
}

// close ends the preparations and the sessions, and discards the masks.
func (r *remote) close(ctx context.Context) error {
	r.stop()
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), transport.DialTimeout)
	defer stop()
	r.settle(ctx)
	for _, s := range r.stocks {
		s.Clear()
	}
	r.mu.Lock()
	nodes := slices.Clone(r.nodes)
	r.mu.Unlock()
	var errs []error
	for _, n := range nodes {
		if err := n.close(ctx); err != nil && r.failure(n) == nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
