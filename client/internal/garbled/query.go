package garbled

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/codec"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
	"github.com/cerberus-host/cerberus/internal/stated"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A query implements [exchange.Query].
type query struct {
	protocol *Protocol
	batch    codec.Batch
	// rows has all prepared rows, of which the first count are asked.
	rows  []*garble.Row
	count int
	// question has their bytes.
	question []byte
	// quote is nil without [Protocol.Quotes].
	quote *quote.Quote
}

func (q *query) Digest() abi.Digest { return garble.QuestionDigest(q.question) }

func (q *query) Request() *cerberusv1.RunRequest {
	digest := abi.SumDigest(q.question)
	input := &cerberusv1.NamedBlob{
		Name: garble.InputName, Digest: digest[:], Bytes: int64(len(q.question)), Data: q.question,
	}
	return &cerberusv1.RunRequest{
		Garbled: garble.Version, Rows: uint32(q.count), Inputs: []*cerberusv1.NamedBlob{input},
	}
}

func (q *query) Resize(questions int) bool {
	q.count = questions
	q.question = nil
	for _, row := range q.rows[:questions] {
		q.question = append(q.question, row.Question()...)
	}
	return true
}

func (q *query) AnswerBytes() int { return q.count * q.protocol.Face.AnswerBytes() }

func (q *query) Check(answer []byte) error {
	f := q.protocol.Face
	for row := range slices.Chunk(answer, f.AnswerBytes()) {
		if err := f.CheckAnswer(row); err != nil {
			return err
		}
	}
	return nil
}

func (q *query) Statement(record, answer abi.Digest) abi.Digest {
	return garble.Statement(record, q.Digest(), answer)
}

func (*query) Release(context.Context) {}

// Open evaluates the circuits, whose time is the same for all rows, and leaves the walks to the
// padded time of the guest. A damaged answer fails only its row, and never the block, because the
// stream's reaction would tell the member something about that row.
func (q *query) Open(ctx context.Context, answer exchange.SignedAnswer) ([]any, error) {
	p := q.protocol
	p.Env.Emit(ctx, base.Event{Phase: "decrypt"})
	defer q.wipe()

	var walks []*garble.Walk
	for data := range slices.Chunk(answer.Bytes(), p.Face.AnswerBytes()) {
		walk, err := q.rows[len(walks)].Evaluate(data)
		if err != nil {
			return nil, err
		}
		walks = append(walks, walk)
	}

	q.addToQuote(answer)
	return q.batch.Decode(ctx, codec.Scores{
		Count: len(walks), RowTime: p.Face.WalkTime(),
		Errors: stated.Garbled(p.Manifest, p.Analysis, p.Face, p.Shape),
		Quote:  q.quote,
		Row: func(i int) (codec.Vectors, error) {
			vectors, damage := p.finish(walks[i])
			if damage != nil && q.quote != nil {
				q.quote.Result.Status = quote.Damaged
			}
			return vectors, damage
		},
	})
}

// addToQuote adds the answer and its signatures to the quote, if there is one.
func (q *query) addToQuote(answer exchange.SignedAnswer) {
	if q.quote == nil {
		return
	}

	q.quote.Answer = answer.Bytes()
	for _, s := range answer.Signatures() {
		signature := quote.Signature{Seal: string(s.Record.Text()), Value: s.Value}
		q.quote.Signatures = append(q.quote.Signatures, signature)
	}
}

func (q *query) wipe() {
	for _, row := range q.rows {
		row.Wipe()
	}
}

// finish returns the scores of one row by the names of the outputs.
func (p *Protocol) finish(walk *garble.Walk) (codec.Vectors, error) {
	scores, intact := walk.Run()
	vectors := make(codec.Vectors, len(scores))
	for i, o := range p.Manifest.Outputs {
		vectors[o.Name] = scores[i : i+1]
	}
	if intact {
		return vectors, nil
	}

	clear(scores)
	err := fmt.Errorf("%w: the members have signed a damaged answer to this row; the question was "+
		"counted. If you ask again or tell them, they can learn one bit about the row", base.ErrRefused)
	return vectors, base.Explain(err, base.ProblemWithheld)
}
