package opening

import (
	"slices"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
)

// openingsKept is how many openings are remembered: the batches of so many miners may come mixed.
const openingsKept = 64

// Once returns a verifier that caches recent successful verifications. All proofs of a batch lead
// to the same opening, commitment, vector and product, and verifying these dominates the time of
// each proof. It is safe for concurrent use if v is.
func Once(v Verifier) Verifier { return &once{Verifier: v} }

type once struct {
	Verifier

	mu sync.Mutex
	// good names the latest openings that held, with all that they were checked against.
	good []abi.Digest
}

// Verify implements [Verifier].
func (o *once) Verify(c bn254.G1Affine, y []fr.Element, s fr.Element, proof []byte) error {
	vector := make([]byte, 0, len(y)*fr.Bytes)
	for i := range y {
		element := y[i].Bytes()
		vector = append(vector, element[:]...)
	}
	point := c.RawBytes()
	name := abi.LabelledDigest("checked opening", point[:], vector, s.Marshal(), proof)
	o.mu.Lock()
	known := slices.Contains(o.good, name)
	o.mu.Unlock()
	if known {
		return nil
	}
	if err := o.Verifier.Verify(c, y, s, proof); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.good = append(o.good[max(0, len(o.good)+1-openingsKept):], name)
	return nil
}
