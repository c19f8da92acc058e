// Package garbled hides rows from members by oblivious transfer, and opens the garbled programs
// that they return. It adapts internal/seal/garble to package exchange, and owns the seeds of the
// questions.
//
// It has no keys and no uploads, and never pays or retries. It may use the packages base, journal,
// exchange and codec.
package garbled

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/codec"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Name is the name of the protocol in results and journal entries.
const Name = "garbled"

const seedLabel = "cerberus client garbled row seed v1"

// A Protocol implements [exchange.Protocol] for one module.
type Protocol struct {
	Env      *base.Env
	Encoder  codec.Encoder
	Face     *garble.Face
	Shape    *forest.Shape
	Manifest *abi.Manifest
	Analysis about.Analysis

	// ResumeOnly and Hint are those of [exchange.Limits].
	ResumeOnly bool
	Hint       string
	// Quotes keeps the evidence of each call, which must have one row: see [codec.Scores.Quote].
	Quotes bool
}

// Limits implements [exchange.Protocol].
func (p *Protocol) Limits() exchange.Limits {
	return exchange.Limits{
		Name: Name, MinRows: 1, MaxRows: p.Face.RowsMax(), ResumeOnly: p.ResumeOnly, Hint: p.Hint,
		PartBytes: garble.PartBytes, NonceBytes: len(garble.Nonce{}), ShortLived: true, Slow: true,
		RowAnswerBytes: int64(p.Face.AnswerBytes()),
	}
}

// Cost implements [exchange.Protocol].
func (p *Protocol) Cost(rows int) float64 {
	return float64(int64(rows) * face.GarbledSteps(p.Face))
}

// Check implements [exchange.Protocol].
func (p *Protocol) Check(member abi.Address, offer *cerberusv1.GetQuotaResponse) error {
	if offer.GetGarbled() == garble.Version {
		return nil
	}

	reason := cmp.Or(base.Clean(offer.GetGarbledRefusal()), "ask its operator to upgrade it")
	return fmt.Errorf("%w: member %s does not offer garbled rows: %s", base.ErrRefused, member, reason)
}

// CanResume implements [exchange.Protocol].
func (p *Protocol) CanResume(e journal.Entry) bool {
	return e.Protocol == Name && e.Controls == 0 && e.Rows > 0 && e.Rows <= e.Size &&
		e.Size <= p.Face.RowsMax()
}

// Prepare implements [exchange.Protocol].
func (p *Protocol) Prepare(ctx context.Context, b *exchange.Block) (exchange.Query, error) {
	b.Entry.Protocol = Name
	batch, err := p.Encoder.Encode(ctx, b, nil)
	if err != nil {
		return nil, err
	}
	b.Stats.Watch.Lap(&b.Stats.Encode)

	nonce := b.Entry.Nonce
	if nonce == nil {
		nonce = make([]byte, typed.NonceBytes)
		if _, err := io.ReadFull(p.Env.Rand, nonce); err != nil {
			return nil, fmt.Errorf("generate a nonce: %w", err)
		}
	}

	p.Env.Emit(ctx, base.Event{Phase: "encrypt"})
	q := &query{protocol: p, batch: batch}
	for i, plain := range batch.Plaintexts() {
		keys := p.Shape.Keys(plain.Inputs[p.Manifest.Inputs[0].Name])
		seed := p.seed(nonce, b.Rows[i].Index)
		q.rows = append(q.rows, p.Face.Hide(keys, seed))
		if p.Quotes {
			q.quote = &quote.Quote{Keys: keys, Seed: seed}
		}
	}

	q.Resize(b.Questions)
	b.Stats.Watch.Lap(&b.Stats.Encrypt)
	return q, nil
}

// seed returns the seed of the row with an index. The nonce is never sent, and hides the row from a
// member even if that learns the identity. The identity hides it from a reader of the journal.
func (p *Protocol) seed(nonce []byte, index int) [32]byte {
	secret := p.Env.Identity.Marshal()
	defer clear(secret)
	return abi.LabelledDigest(seedLabel, secret, nonce, []byte(strconv.Itoa(index)))
}
