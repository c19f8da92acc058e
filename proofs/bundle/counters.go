package bundle

import (
	"fmt"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// count returns the counters of the Plan of a System, and of a proof of the System. The bytes of
// its keys are those for all levels: programs of commit 73d09b4 count so, and all have to agree.
func count(s *identity.System) attest.Counters {
	c, keyBytes := squeeze.Count(s.Plan), int64(0)
	if c.Keys > 0 {
		keyBytes = fhe.KeySetBytes(s.Plan.Params, c.Keys)
	}
	wires, committed := s.Committed()
	return attest.Counters{
		Work: c.Work, Relinearisations: int64(c.Relinearisations), Rotations: int64(c.Rotations),
		HoistedRotations: int64(c.HoistedRotations), Decompositions: int64(c.Decompositions),
		CiphertextProducts: int64(c.CiphertextProducts),
		PlaintextProducts:  int64(c.PlaintextProducts), Rescales: int64(c.Rescales),
		Depth: int64(c.Depth), InputBytes: c.InputBytes, OutputBytes: c.OutputBytes,
		KeyBytes: keyBytes, Wires: int64(wires), CommittedBits: committed,
	}
}

// checkCounters holds the counters of a statement to those of the checker's own Plan. A node
// that says more than it did, or less, is refused although its outputs are right: work is
// compared and paid for by these numbers.
func checkCounters(s *attest.Statement, system *identity.System) error {
	counted := count(system).List()
	for i, c := range s.Counters.List() {
		if c != counted[i] {
			return fmt.Errorf("%w: %s is %d, but the Plan gives %d", ErrStatement, c.Name,
				c.Value, counted[i].Value)
		}
	}
	return nil
}
