package client

import (
	"cmp"
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// sealedWay asks a Brain whose model only the members of a seal have; seal_brain.go opens it. Every
// request is a row of a stream (seal_stream.go), which package exchange plans and pays for, and
// package ckks or garbled encrypts. The guest runs in seal_guest.go.
type sealedWay struct{ brain *Brain }

// load needs only the newest guest, because the client runs no infer.
func (w sealedWay) load(ctx context.Context, module []byte) (err error) {
	b := w.brain
	if b.sandbox, err = b.fastestGuest(module)(ctx); err != nil {
		return effort.SandboxError("load module", err)
	}
	return nil
}

// plan returns the face's stand-in for the Plan.
func (w sealedWay) plan(context.Context, abi.Args, planKey) (*derived, error) {
	return &derived{plan: w.brain.sealed.plans.Plan()}, nil
}

func (w sealedWay) ask(ctx context.Context, request []byte) (*Result, error) {
	b := w.brain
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

// askAhead has the members answer row i, and as many rows after it as one block takes.
func (w sealedWay) askAhead(ctx context.Context, table *Rows, i int) (err error) {
	b := w.brain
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

	answers, err := b.askBlock(ctx, requests, true, table.blocks)
	for k, a := range answers {
		table.ahead.put(b, table, rows[k], rowReply{a.Result, a.Err})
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

func (w sealedWay) newPlanner(table Stream, log *journal.Journal, controls []control) jobPlanner {
	return w.brain.newSealedStream(table, log, controls, nil)
}

func (w sealedWay) prepare(ctx context.Context, s *Session, first bool) error {
	b := w.brain
	if first {
		if _, err := b.preparePlan(ctx, b.manifest.Combinations()[0]); err != nil {
			return err
		}
	}

	if b.OnlyGarbles() || b.OwnKeys() {
		return nil
	}
	return s.keys.PrepareKeys(ctx, first, b.sealed.garbles())
}

// traits returns the properties of a Brain whose face has been loaded.
func (w sealedWay) traits() sealTraits {
	s := w.brain.sealed
	t := sealTraits{
		fidelity: w.brain.fidelity(), onlyGarbles: s.onlyGarbles(), ownKeys: s.ownKeys,
		renewsKeys: s.plans.RenewsKeys(),
	}

	_, block := s.plans.BlockSize()
	t.hasBlocks = block > 0 || s.garbles()
	if !s.onlyGarbles() {
		t.questionsMin, t.blockRows = s.plans.CallSize()
	}

	if s.garbles() {
		t.blockRows = max(t.blockRows, s.garbled.RowsMax())
	}
	if s.garbled != nil {
		t.garbledBytes = s.garbled.AnswerBytes()
	}
	return t
}
