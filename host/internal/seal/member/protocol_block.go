package member

import (
	"context"
	"io"

	"github.com/cerberus-host/cerberus/host/api"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// blockProtocol answers many rows that share their ciphertexts.
type blockProtocol struct{}

// offer says only that this release knows blocks. A client sees in the module whether it has them.
func (blockProtocol) offer(
	_ context.Context, _ *Member, _ *entry, _ Listing, resp *cerberusv1.GetQuotaResponse,
) {
	resp.Blocks = true
}

func (blockProtocol) open(b *sealedBrain, model []byte) (io.Closer, error) {
	return b.openPlan(b.faces.Block, model)
}

func (blockProtocol) accepts(req *cerberusv1.RunRequest) bool { return req.GetRows() > 0 }

func (blockProtocol) parse(req *cerberusv1.RunRequest) (query, error) {
	q, err := parseCKKS(req)
	if err != nil {
		return nil, err
	}
	return blockQuery{q}, nil
}

// A blockQuery is a query of [blockProtocol].
type blockQuery struct{ *ckksQuery }

func (q blockQuery) check(b *sealedBrain) error {
	plan, err := b.blockPlan(q.question.Rows)
	if err != nil {
		return err
	}
	return q.bind(plan)
}

// queue runs the blocks of forests one at a time, because each takes much time and memory.
func (q blockQuery) queue() queue {
	if q.plan.face.Forest == nil {
		return q.ckksQuery.queue()
	}

	r := q.plan.runner
	return laneQueue{runner: r, lane: r.lanes[blockProtocol{}], bytes: q.runBytes()}
}

// blockPlan returns the Plan for a block of that many rows, or refuses the block.
func (b *sealedBrain) blockPlan(rows int) (*sealedPlan, error) {
	plan := b.planOf(blockProtocol{})
	if plan == nil {
		return nil, api.Refuse(api.InvalidArgument, "rows", "the Brain answers no blocks")
	}

	rowsMax := plan.blinder.Rows()
	if err := checkRows(rows, b.faces.RowsMin(rowsMax), rowsMax); err != nil {
		return nil, err
	}
	if err := b.runner.checkCost(plan.face.Cost, "blocks of "+b.name); err != nil {
		return nil, err
	}
	return plan, nil
}

// checkRows refuses a block with too few or too many rows. There is a minimum because a client pays
// for each row, while the member always computes a whole block.
func checkRows(rows, rowsMin, rowsMax int) error {
	if rows < rowsMin || rows > rowsMax {
		return api.Refuse(api.InvalidArgument, "rows", "a block has %d to %d rows, not %d",
			rowsMin, rowsMax, rows)
	}
	return nil
}
