package client

import (
	"cmp"
	"context"

	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// askSealed is [Brain.Ask] for a sealed Brain.
func (b *Brain) askSealed(ctx context.Context, request []byte) (*Result, error) {
	parsed, _, err := b.parse(request)
	if err != nil {
		return nil, err
	}

	// A restart, a release and a higher price can each cost one voucher.
	answers, err := b.askBlock(ctx, []*hostcall.Request{parsed}, false, exchange.NewHistory(2))
	if err != nil {
		return nil, err
	}
	return answers[0].Result, answers[0].Err
}

// askBlockAhead has the members answer row i, and as many rows after it as one block takes.
func (b *Brain) askBlockAhead(ctx context.Context, table *Rows, i int) (err error) {
	defer b.client.conn.Closing(ctx, &err)

	if err := b.agreed(); err != nil {
		return err
	}

	table.blocks = cmp.Or(table.blocks, exchange.NewHistory(0))

	// The planner must see whether the rest fills another block.
	least, _ := b.sealed.plans.BlockSize()
	rows, requests, err := b.alike(table, i, b.BlockRows()+least)
	if err != nil {
		return err
	}

	parsed, _, err := b.parseAll(requests)
	if err != nil {
		return err
	}

	answers, err := b.askBlock(ctx, parsed, true, table.blocks)
	for k, a := range answers {
		table.ahead[rows[k]] = rowReply{a.Result, a.Err}
	}
	return err
}

// askBlock has the first of some requests answered, and as many of the others as one block can take
// now. It decrypts only after its last call, so no call depends on a score.
func (b *Brain) askBlock(
	ctx context.Context, requests []*hostcall.Request, together bool, history *exchange.History,
) ([]RowAnswer, error) {
	rows := make([]exchange.Row, len(requests))
	for i, request := range requests {
		rows[i] = exchange.Row{Index: i, Request: request}
	}

	s := b.newSealedStream(Stream{Count: 1, Together: together}, nil, nil, history)
	answer, err := s.exchange.AskBlock(ctx, rows)
	s.close(ctx)
	if err != nil {
		return nil, err
	}
	return s.open(ctx, answer)
}
