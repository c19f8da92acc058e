package credential

import (
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	plonk "github.com/consensys/gnark/backend/plonk/bn254"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// ProofBytes is the size of a proof: nine compressed points and seven scalars.
	ProofBytes = 9*g1Bytes + (openings+1)*fr.Bytes
	// openings is the number of polynomials that a proof opens at its first point.
	openings = 6
)

// Credential is a member's anonymous claim to one contribution to a study.
type Credential struct {
	Nullifier Nullifier
	// Address is that of [Secret.Account]. The proof holds for no other address.
	Address abi.Address
	Proof   []byte
}

// proofFields lists a proof's fields in the order of the encoding. gnark's own encoding has
// lengths, from which its decoder allocates, and two forms for each point.
func proofFields(p *plonk.Proof) ([]*bn254.G1Affine, []*fr.Element) {
	scalars := make([]*fr.Element, 0, openings+1)
	for i := range p.BatchedProof.ClaimedValues {
		scalars = append(scalars, &p.BatchedProof.ClaimedValues[i])
	}
	return []*bn254.G1Affine{
		&p.LRO[0], &p.LRO[1], &p.LRO[2], &p.Z, &p.H[0], &p.H[1], &p.H[2],
		&p.BatchedProof.H, &p.ZShiftedOpening.H,
	}, append(scalars, &p.ZShiftedOpening.ClaimedValue)
}

func encodeProof(p *plonk.Proof) []byte {
	points, scalars := proofFields(p)
	return appendScalars(appendPoints(nil, points...), scalars...)
}

func parseProof(b []byte) (*plonk.Proof, error) {
	if len(b) != ProofBytes {
		return nil, fmt.Errorf("%w: the proof has %d bytes, not %d", ErrProof, len(b), ProofBytes)
	}
	p := &plonk.Proof{}
	p.BatchedProof.ClaimedValues = make([]fr.Element, openings)
	points, scalars := proofFields(p)
	in := decoder{rest: b}
	in.points(points...)
	in.scalars(scalars...)
	if in.failed {
		return nil, fmt.Errorf("%w: the proof is malformed", ErrProof)
	}
	return p, nil
}

// decoder reads canonical points and scalars from input whose length the caller has checked.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) next(n int) []byte {
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) points(points ...*bn254.G1Affine) {
	for _, p := range points {
		if _, err := p.SetBytes(d.next(g1Bytes)); err != nil {
			d.failed = true
		}
	}
}

func (d *decoder) scalars(scalars ...*fr.Element) {
	for _, s := range scalars {
		if s.SetBytesCanonical(d.next(fr.Bytes)) != nil {
			d.failed = true
		}
	}
}

func appendPoints(b []byte, points ...*bn254.G1Affine) []byte {
	for _, p := range points {
		compressed := p.Bytes()
		b = append(b, compressed[:]...)
	}
	return b
}

func appendScalars(b []byte, scalars ...*fr.Element) []byte {
	for _, s := range scalars {
		b = append(b, s.Marshal()...)
	}
	return b
}
