package member

import (
	"context"
	"io"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// rowProtocol answers one encrypted row.
type rowProtocol struct{}

// offer announces nothing, because members of every release answer single rows.
func (rowProtocol) offer(context.Context, *Member, *entry, Listing, *cerberusv1.GetQuotaResponse) {
}

func (rowProtocol) open(b *sealedBrain, model []byte) (io.Closer, error) {
	return b.openPlan(b.faces.Row, model)
}

// accepts takes every request that names no other protocol.
func (rowProtocol) accepts(*cerberusv1.RunRequest) bool { return true }

func (rowProtocol) parse(req *cerberusv1.RunRequest) (query, error) {
	q, err := parseCKKS(req)
	if err != nil {
		return nil, err
	}
	return rowQuery{q}, nil
}

// A rowQuery is a query of [rowProtocol].
type rowQuery struct{ *ckksQuery }

func (q rowQuery) check(b *sealedBrain) error {
	plan := b.planOf(rowProtocol{})
	if plan == nil {
		// The module has only blocks. The refusal of an empty one says how many rows they take.
		return blockQuery(q).check(b)
	}

	// A member may serve a seal for which it can only garble.
	if err := b.runner.checkCost(plan.face.Cost, "CKKS rows of "+b.name); err != nil {
		return err
	}
	return q.bind(plan)
}
