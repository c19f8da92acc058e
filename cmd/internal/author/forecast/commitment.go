package forecast

import (
	"errors"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prover"
)

// Commitment counts what the prover of a Plan commits to in the newest version of proofs, and
// estimates its time.
func Commitment(plan *fhe.Plan) (*toolchain.Commitment, error) {
	s, err := identity.Build(plan, identity.Options{Version: prover.Versions()[0]})
	if errors.Is(err, identity.ErrBound) {
		return nil, nil //nolint:nilnil // nil says that the Plan cannot be proven
	}
	if err != nil {
		return nil, err
	}

	took, err := prover.ProofTime(s, setups.Size)
	if err != nil {
		return nil, err
	}

	wires, committed := s.Committed()
	return &toolchain.Commitment{Wires: wires, Bits: committed, ProveUS: took.Microseconds()}, nil
}
