package ckks

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// rowProtocol encrypts one row in each call.
type rowProtocol struct{ *Table }

func (p rowProtocol) Limits() exchange.Limits {
	limits := p.limits(p.cfg.Module.row)
	limits.SingleRow = true
	limits.ShortLived = true
	return limits
}

// limits returns the limits that follow from a Plan's face.
func (t *Table) limits(p *plan) exchange.Limits {
	f := p.face
	return exchange.Limits{
		Name: p.name, MinRows: 1, MaxRows: max(1, t.cfg.Module.rowsMax(p)),
		UploadBytes: f.UploadBytes(), KeyBytes: f.Keys.Bytes(f.Params), MemoryBytes: encryptionBytes(f),
		Slow: f.Forest != nil || f.Params.Bootstraps(), Serial: t.cfg.Module.manifest.Bootstraps(),
	}
}

// encryptionBytes returns the memory for encrypting the inputs of a face.
func encryptionBytes(f *face.Face) int64 {
	// Before it is packed, a ciphertext has two polynomials with 64 bits for each residue of 30.
	const unpacked = 5
	return unpacked*min(f.UploadBytes(), 128<<20) + f.UploadBytes()
}

func (p rowProtocol) Cost(int) float64 { return p.cfg.Module.rowCost() }

func (m *Module) rowCost() float64 { return float64(max(1, m.row.face.CallSteps())) }

func (rowProtocol) Check(abi.Address, *cerberusv1.GetQuotaResponse) error { return nil }

func (p rowProtocol) CanResume(e journal.Entry) bool {
	m := p.cfg.Module
	return e.Protocol == "" && !e.Long && e.Rows == 0 && e.Size == 1 && m.mayOpen(m.row, e)
}

func (p rowProtocol) Prepare(ctx context.Context, b *exchange.Block) (exchange.Query, error) {
	return p.prepare(ctx, p.cfg.Module.row, b, 0, encode, loadKeys, encrypt)
}
