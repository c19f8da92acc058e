package worker

import (
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prover"
)

// Errors of [ProofLimits.Check].
var (
	// ErrProofTime is returned for a Plan whose proofs would miss their deadline.
	ErrProofTime = errors.New("the Brain's proofs would take too long")
	// ErrProofMemory is returned for a Plan whose proofs do not fit the node's memory.
	ErrProofMemory = errors.New("the node has too little memory for the Brain's proofs")
)

// ProofLimits are the resources that a node has for one proof.
type ProofLimits struct {
	Deadline    time.Duration
	Cores       int
	MemoryBytes int64
}

// Check returns [ErrProofTime] or [ErrProofMemory], with the estimate, unless a proof of a Plan
// fits the limits. A Plan that has no proofs at all passes, because a rerun can still check it.
func (l ProofLimits) Check(plan *fhe.Plan) error {
	err := l.check(plan)
	switch {
	case errors.Is(err, identity.ErrBound):
		return nil
	case errors.Is(err, fhe.ErrLimit):
		return fmt.Errorf("%w: %w; simplify the Brain", ErrProofTime, err)
	default:
		return err
	}
}

func (l ProofLimits) check(plan *fhe.Plan) error {
	system, err := newestSystem(plan)
	if err != nil {
		return err
	}

	if need := prover.LeastBytes(system); need > l.MemoryBytes {
		return fmt.Errorf("%w: its limit is %d MB; start it with --memory-bytes %dMB or more",
			ErrProofMemory, l.MemoryBytes/1e6, planmem.Megabytes(need))
	}

	work, err := prover.ProofTime(system, usualOpeningSize)
	if err != nil {
		return err
	}
	if took := work / time.Duration(l.Cores); took > l.Deadline {
		return fmt.Errorf("%w: about %v each on this node's cores, and the cluster allows %v; simplify "+
			"the Brain, or have an admin raise `cerberus cluster policy --proof-deadline`", ErrProofTime,
			took.Round(time.Millisecond), l.Deadline)
	}
	return nil
}

// newestSystem returns the System of the proofs that a Plan's tasks usually get.
func newestSystem(plan *fhe.Plan) (*identity.System, error) {
	return identity.Build(plan, identity.Options{
		CommittedKeys: !plan.KeyNeed().IsEmpty(), Version: prover.Versions()[0],
	})
}
