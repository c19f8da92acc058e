package client

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/codec"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A sealedGuest implements [ckks.Brain]. It runs the module's encode and decode for the blocks of
// one stream.
type sealedGuest struct {
	brain    *Brain
	controls []control
}

func (g sealedGuest) Encode(
	ctx context.Context, block *exchange.Block, controls []int,
) (codec.Batch, error) {
	b := g.brain
	batch := &sealedBatch{brain: b}

	requests := make([]*hostcall.Request, 0, len(block.Rows)+len(controls))
	for _, row := range block.Rows {
		request, _ := row.Request.(*hostcall.Request)
		requests = append(requests, request)
	}
	for _, i := range controls {
		batch.controls = append(batch.controls, g.controls[i])
		requests = append(requests, g.controls[i].request)
	}

	b.client.event(ctx, Event{Phase: "encode"})
	var err error
	if batch.rows, err = b.encodeAll(ctx, requests, nil, false); err != nil {
		return nil, err
	}

	d := batch.rows[0].derived
	if d.plan.Params.Bootstraps() {
		block.Estimate = b.bootstrapEstimate(d.plan)
	}
	return batch, b.checkMemory(ctx, d)
}

func (g sealedGuest) Upload(
	ctx context.Context, to cerberusv1connect.BlobServiceClient, k *keyring.Keys, inputs []ckks.Input,
) (int64, error) {
	var sent Bytes
	_, err := g.brain.uploadAll(ctx, to, k, inputs, &sent)
	return sent.Keys + sent.Upload, err
}

// A sealedBatch implements [codec.Batch].
type sealedBatch struct {
	brain *Brain
	// rows has the table's rows, followed by the controls.
	rows     []*encoded
	controls []control
}

// A sealedReply is the reply to one row of a block.
type sealedReply struct {
	Reply

	// controls are those that the block has passed.
	controls []control
	// quote is nil unless the stream has [Stream.OnQuote].
	quote *Quote
}

func (s *sealedBatch) Plaintexts() []codec.Plaintext { return plaintexts(s.rows) }

func (s *sealedBatch) Decode(ctx context.Context, result codec.Scores) ([]any, error) {
	b := s.brain
	values := make([]scores, result.Count)
	read := func() {
		for i, row := range s.rows[:result.Count] {
			var refusal error
			values[i], refusal = result.Row(i)
			b.manifest.AddDecodedInput(values[i], row.inputs)
			row.refused = cmp.Or(row.refused, refusal, b.checkScores(values[i], result.Errors))
		}
	}

	e := evidence{rounding: result.Errors, readTime: time.Duration(result.Count) * result.RowTime}
	if e.readTime > 0 {
		e.read = read
	} else {
		read()
	}

	n := result.Count - len(s.controls)
	decoded := b.decodeAll(ctx, s.rows[:n], values[:n], e)
	err := s.checkControls(ctx, values[n:], result.Errors)
	if ctx.Err() != nil {
		return nil, fmt.Errorf("decode answers: %w", ctx.Err())
	}
	if err != nil {
		return nil, err
	}

	replies := make([]any, n)
	for i, reply := range decoded {
		replies[i] = sealedReply{reply, s.controls, result.Quote}
	}
	return replies, nil
}

// checkScores refuses scores beyond their declared bounds, which the Brain never returns for a
// request within its ranges.
func (b *Brain) checkScores(values scores, rounding map[string]float64) error {
	for _, o := range b.manifest.Outputs {
		for _, v := range values[o.Name] {
			if math.Abs(v) > float64(o.Bound)+2*rounding[o.Name] {
				return base.Explain(fmt.Errorf("%w: the members returned a score beyond the bound of output %s; "+
					"keep this error from them, because it depends on your secret key", ErrRefused, o.Name),
					ProblemWithheld)
			}
		}
	}
	return nil
}

// fractionNotice is the notice for a key that is not an integer.
const fractionNotice = "the Brain has encoded a value with a fraction that its trees ignore, so a " +
	"value just above a threshold may count as equal to it"

// checkKeys refuses a row whose keys a forest would misread.
func (b *Brain) checkKeys(enc *encoded) {
	if b.manifest.Params != abi.ParamsForest {
		return
	}
	if fractional, err := forest.CheckKeys(enc.inputs[b.manifest.Inputs[0].Name]); err != nil {
		b.refuse(enc, b.encodeError(&hostcall.DeclinedError{Reason: err.Error()}))
	} else if fractional {
		enc.notices = append(enc.notices, fractionNotice)
	}
}
