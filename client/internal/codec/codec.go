// Package codec is the boundary between a protocol and the guest of a sealed Brain, which turns
// requests into numbers and scores into answers. Package client implements it with the sandbox.
//
// It has only declarations, and may use package exchange.
package codec

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// Vectors has the numbers of a request or of its answer, by the names of the inputs or outputs.
type Vectors = map[string][]float64

// A Plaintext is an encoded request.
type Plaintext struct {
	Inputs Vectors
	// Refused means that the Brain gives no answer. The inputs are then zero, and are sent all the
	// same.
	Refused bool
}

// An Encoder runs the guest.
type Encoder interface {
	// Encode encodes the rows of a block, followed by the controls with the given indices.
	Encode(ctx context.Context, b *exchange.Block, controls []int) (Batch, error)
}

// A Batch has the encoded rows and controls of a block.
type Batch interface {
	Plaintexts() []Plaintext
	// Decode returns the replies for [exchange.Query.Open]. Its time does not depend on the scores.
	Decode(ctx context.Context, scores Scores) ([]any, error)
}

// Scores are the result of a protocol.
type Scores struct {
	// Count is the number of answered rows and controls.
	Count int
	// Row is called once for each of them. It returns the scores, with an error if the row is to get
	// no answer. If its time depends on the row, RowTime must bound it. It then runs within the
	// padded time of the guest, which grows by that much for each row.
	Row     func(i int) (Vectors, error)
	RowTime time.Duration
	// Errors has the largest error of each output.
	Errors map[string]float64
	// Quote, if not nil, has the evidence of the only row. Row marks it if the answer is damaged.
	Quote *quote.Quote
}
