package ckks

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/internal/planmem"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// blockProtocol encrypts many rows in the same ciphertexts.
type blockProtocol struct{ *Table }

func (p blockProtocol) Limits() exchange.Limits {
	m := p.cfg.Module
	limits := p.limits(m.block)
	limits.MinRows, _ = m.BlockSize()
	if m.row != nil {
		limits.Hint = "single rows may work with --together=false"
	}
	return limits
}

// Cost is the same however few rows a block has. The face states it as the number of single rows
// from which on a block is cheaper, and members refuse smaller blocks.
func (p blockProtocol) Cost(int) float64 { return p.cfg.Module.blockCost() }

func (m *Module) blockCost() float64 {
	if m.row == nil {
		return float64(max(1, m.block.face.CallSteps()))
	}

	least, _ := m.BlockSize()
	return breakEven(m.rowCost(), max(2, least))
}

// breakEven returns the cost of a call that is cheaper than a number of rows at another cost, but
// dearer than one row fewer.
func breakEven(perRow float64, rows int) float64 { return perRow * (float64(rows) - 0.5) }

func (blockProtocol) Check(member abi.Address, offer *cerberusv1.GetQuotaResponse) error {
	if !offer.GetBlocks() {
		return tooOld(member, "blocks of rows")
	}
	return nil
}

func tooOld(member abi.Address, feature string) error {
	return fmt.Errorf("%w: member %s cannot answer %s: ask its operator to upgrade it",
		base.ErrRefused, member, feature)
}

func (p blockProtocol) CanResume(e journal.Entry) bool {
	m := p.cfg.Module
	return !e.Long && m.block.holds(e) && m.mayOpen(m.block, e)
}

// holds reports whether a block's Plan has room for the rows of a CKKS entry.
func (p *plan) holds(e journal.Entry) bool {
	if e.Protocol != "" || e.Rows > p.scheme.Rows() {
		return false
	}
	if e.Key.IsZero() {
		// Controls need a shuffled block.
		return e.Rows > 0 && e.Controls == 0 && e.Size <= p.scheme.Rows()
	}

	// All rows of a shuffled block are answered.
	return e.Size+e.Controls <= e.Rows
}

func (p blockProtocol) Prepare(ctx context.Context, b *exchange.Block) (exchange.Query, error) {
	return p.prepare(ctx, p.cfg.Module.block, b, b.Questions, encode, checkMemory, loadKeys, encrypt)
}

// checkMemory refuses a forest's block that this machine cannot encrypt.
func checkMemory(_ context.Context, q *query) error {
	cfg, f := &q.table.cfg, q.plan.face
	if f.Forest == nil {
		return nil
	}

	need := encryptionBytes(f) + f.Keys.Bytes(f.Params)
	free := cfg.FreeMemory()
	if free >= need {
		return nil
	}

	fix := "free some memory"
	if cfg.Module.row != nil {
		fix += ", or ask row by row with --together=false"
	}
	return fmt.Errorf("%w: a block of Brain %s needs %d MB of memory, but this machine has %d MB "+
		"available: %s", exchange.ErrTooLarge, cfg.Name, planmem.Megabytes(need), free/1e6, fix)
}
