package ckks

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// longProtocol encrypts up to 16,384 rows of a forest, one in each slot. Its inputs can have
// gigabytes, so they are uploaded while they are encrypted: see [longQuery].
type longProtocol struct{ *Table }

var _ exchange.BulkProtocol = longProtocol{}

func (p longProtocol) Limits() exchange.Limits {
	m := p.cfg.Module
	limits := p.limits(m.long)
	limits.MinRows = m.faces.LongRowsMin()
	limits.ResumeOnly = !m.usesLong
	limits.PartBytes = blind.PartBytes
	if m.row != nil {
		limits.Hint = "short ones may work with --no-long-blocks"
	}
	return limits
}

// Cost follows from the number of rows from which on a long block is cheaper than short ones.
func (p longProtocol) Cost(int) float64 {
	m := p.cfg.Module
	least := m.faces.LongRowsMin()
	short := min(least, m.block.scheme.Rows())
	return breakEven(blockProtocol(p).Cost(short)/float64(short), least)
}

func (p longProtocol) Check(member abi.Address, offer *cerberusv1.GetQuotaResponse) error {
	// A member that takes no further upload can still run a block that it has.
	if offer.GetLongBlocks() {
		return blockProtocol(p).Check(member, offer)
	}
	return cmp.Or(longRefusal(member, offer), tooOld(member, "long blocks"))
}

func (p longProtocol) CheckUpload(member abi.Address, offer *cerberusv1.GetQuotaResponse) error {
	return cmp.Or(longRefusal(member, offer), p.Check(member, offer))
}

// longRefusal returns the member's own reason against a long block, or nil.
func longRefusal(member abi.Address, offer *cerberusv1.GetQuotaResponse) error {
	const reasonBytesMax = 300
	reason := offer.GetLongRefusal()
	if reason == "" {
		return nil
	}
	return fmt.Errorf("%w by %s: %s", base.ErrRefused, member, abi.Printable(reason, reasonBytesMax))
}

// CheckMemory allows each block its rows, its buffers for the upload, and its answer in parts,
// joined and parsed.
func (p longProtocol) CheckMemory(rows, blocks int) error {
	const rowBytes, columnBytes, answerCopies = 3000, 120, 3
	long := p.cfg.Module.long
	f := long.face

	answer := long.scheme.AnswerBytes() / long.scheme.Rows()
	row := rowBytes + columnBytes*len(f.Forest.Columns) + answerCopies*answer
	need := int64(blocks) * (int64(rows)*int64(row) + partBuffers*f.PartBytesMax())
	if need <= p.cfg.Memory {
		return nil
	}

	return fmt.Errorf("long ones need %d MB of memory, but this machine has %d MB available",
		planmem.Megabytes(need), p.cfg.Memory/1e6)
}

func (longProtocol) Warning(cause error) base.Event {
	return base.Event{
		Phase: phases.ShortBlocks, Detail: "using short blocks, which are slower: " + cause.Error(),
	}
}

func (p longProtocol) CanResume(e journal.Entry) bool {
	m := p.cfg.Module
	return e.Long && !e.Key.IsZero() && m.long.holds(e) && m.mayOpen(m.long, e)
}

func (p longProtocol) Prepare(ctx context.Context, b *exchange.Block) (exchange.Query, error) {
	b.Entry.Long = true
	steps := []step{encodeWithProgress, loadKeys}

	// The digest of a recorded block is needed before its upload, so it is encrypted twice.
	if !b.Entry.Question.IsZero() {
		steps = append(steps, func(ctx context.Context, q *query) error {
			return longQuery{q}.encryptParts(ctx, func(Input) error { return nil })
		})
	}

	q, err := p.prepare(ctx, p.cfg.Module.long, b, b.Questions, steps...)
	return longQuery{q}, err
}

func encodeWithProgress(ctx context.Context, q *query) error {
	b := q.block
	encoding := base.WithEvents(ctx, func(e base.Event) {
		if e.Phase == "encode" {
			q.emit(ctx, b.Progress(phases.EncodeBlock, e.Done, int64(len(b.Rows)+b.Entry.Controls)))
		}
	})
	return encode(encoding, q)
}
