package credential

import (
	"encoding/binary"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	plonk "github.com/consensys/gnark/backend/plonk/bn254"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	policyVersion = 1
	// PolicyBytes is the size of a policy: the version, the root, the ranges, tau in G2, and the
	// eight commitments of the verifying key.
	PolicyBytes = 1 + fr.Bytes + 2*Attributes*valueBytes + g2Bytes + 8*g1Bytes
)

// Policy says which credentials a study admits. It holds the root of the list's tree, the ranges
// and the verifying key. It is immutable and safe for concurrent use.
type Policy struct {
	root   fr.Element
	ranges Ranges
	key    *plonk.VerifyingKey
}

// ParsePolicy parses the form of [Policy.Bytes]. It cannot tell whether the policy belongs to a
// list: the caller relies on the issuer's signature for that, or calls [Keys.Policy] instead.
func ParsePolicy(b []byte) (*Policy, error) {
	if len(b) != PolicyBytes || b[0] != policyVersion {
		return nil, fmt.Errorf("%w: want %d bytes of version %d", ErrPolicy, PolicyBytes, policyVersion)
	}
	p := &Policy{key: &plonk.VerifyingKey{Size: rows, NbPublicVariables: publicInputs}}
	in := decoder{rest: b[1:]}
	in.scalars(&p.root)
	for i := range p.ranges {
		least := binary.BigEndian.Uint32(in.next(valueBytes))
		p.ranges[i] = [2]uint32{least, binary.BigEndian.Uint32(in.next(valueBytes))}
	}
	var tau bn254.G2Affine
	_, err := tau.SetBytes(in.next(g2Bytes))
	in.points(commitments(p.key)...)
	if err != nil || in.failed || tau.IsInfinity() {
		return nil, fmt.Errorf("%w: its root or its verifying key is malformed", ErrPolicy)
	}
	domain := fft.NewDomain(rows, fft.WithoutPrecompute())
	p.key.SizeInv, p.key.Generator = domain.CardinalityInv, domain.Generator
	p.key.CosetShift, p.key.Kzg = domain.FrMultiplicativeGen, openingKey(&tau)
	return p, nil
}

// Bytes returns the policy in [PolicyBytes] bytes. Equal policies have equal bytes.
func (p *Policy) Bytes() []byte {
	b := appendScalars([]byte{policyVersion}, &p.root)
	for _, r := range p.ranges {
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, r[0]), r[1])
	}
	tau := p.key.Kzg.G2[1].Bytes()
	return appendPoints(append(b, tau[:]...), commitments(p.key)...)
}

// Verify checks a credential for a study, in a few milliseconds whatever the input. The caller
// checks that the nullifier is new, and that the credential's address signed the contribution.
func (p *Policy) Verify(study abi.Digest, c Credential) error {
	if _, err := ParseNullifier(c.Nullifier[:]); err != nil {
		return err
	}
	proof, err := parseProof(c.Proof)
	if err != nil {
		return err
	}
	quiet()
	if plonk.Verify(proof, p.key, p.PublicInputs(study, c)) != nil {
		return fmt.Errorf("%w: the proof does not hold for this list, study and address", ErrProof)
	}
	return nil
}

// PublicInputs returns the statement that a credential's proof is about, in the circuit's order.
func (p *Policy) PublicInputs(study abi.Digest, c Credential) fr.Vector {
	var nullifier, address fr.Element
	inputs := fr.Vector{
		p.root, studyScalar(study), *nullifier.SetBytes(c.Nullifier[:]), *address.SetBytes(c.Address[:]),
	}
	for side := range 2 {
		for _, r := range p.ranges {
			inputs = append(inputs, fr.NewElement(uint64(r[side])))
		}
	}
	return inputs
}

func commitments(k *plonk.VerifyingKey) []*bn254.G1Affine {
	return []*bn254.G1Affine{&k.S[0], &k.S[1], &k.S[2], &k.Ql, &k.Qr, &k.Qm, &k.Qo, &k.Qk}
}
