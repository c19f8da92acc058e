package client

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/journal"
)

// A way is the strategy for a public or a sealed Brain. A public one sends tasks, and verifies
// their proofs. A sealed one pays its members, and checks their signatures. Both share the guest,
// its padding, and the reading and delivery of rows.
type way interface {
	// load completes a Brain whose module has been read and checked.
	load(ctx context.Context, module []byte) error
	// plan returns the Plan for some public arguments.
	plan(ctx context.Context, args abi.Args, key planKey) (*derived, error)

	// ask answers one request.
	ask(ctx context.Context, request []byte) (*Result, error)
	// askAhead answers row i of a table, together with the later rows that fit the same call.
	askAhead(ctx context.Context, table *Rows, i int) error
	// newPlanner returns the planner of a stream.
	newPlanner(table Stream, log *journal.Journal, controls []control) jobPlanner

	// prepare generates and uploads the keys for the next streams of a session.
	prepare(ctx context.Context, s *Session, first bool) error
}

func (b *Brain) way() way {
	if b.sealed != nil {
		return sealedWay{b}
	}
	return publicWay{b}
}

// sealTraits are the properties that a Brain owes to its seal. Those of a public Brain are zero.
type sealTraits struct {
	// fidelity is [Precision.Model]. The methods of [Brain] document the other fields.
	fidelity                                    string
	hasBlocks, onlyGarbles, ownKeys, renewsKeys bool
	blockRows, questionsMin, garbledBytes       int
}
