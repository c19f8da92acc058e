package credential

import (
	"fmt"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/kzg"
	"github.com/consensys/gnark/backend"
	plonk "github.com/consensys/gnark/backend/plonk/bn254"
	"github.com/consensys/gnark/frontend"

	"github.com/cerberus-host/cerberus/abi"
)

// Keys are the PLONK keys and the Merkle tree of a list whose setup has been checked. They are
// immutable and safe for concurrent use.
type Keys struct {
	list     *List
	powers   *powers
	key      *plonk.VerifyingKey
	subtrees []fr.Element
	root     fr.Element
}

// Keys checks the list's setup and derives its keys. It returns [ErrPowers] if a proof could
// identify its member. Unless cacheDir is empty, the outcome is cached there in one small file for
// each list. The files hold no secret and may be deleted, but only the user may write to them.
func (l *List) Keys(cacheDir string) (*Keys, error) {
	setup, err := parsePowers(l.powers)
	if err != nil {
		return nil, err
	}
	k := &Keys{list: l, powers: setup}
	if cacheDir != "" && k.load(cacheDir) {
		return k, nil
	}
	if err := k.derive(); err != nil {
		return nil, err
	}
	if cacheDir != "" {
		k.store(cacheDir)
	}
	return k, nil
}

// Policy returns the policy of a study with these ranges.
func (k *Keys) Policy(r Ranges) *Policy { return &Policy{root: k.root, ranges: r, key: k.key} }

// Prove makes a member's credential for a study. It returns [ErrNotListed] or [ErrOutOfRange] if
// the member may not join.
func (k *Keys) Prove(s Secret, study abi.Digest, r Ranges) (Credential, error) {
	index, ok := k.list.index(s.Key())
	if !ok {
		return Credential{}, ErrNotListed
	}
	if !r.Fit(k.list.member(index)) {
		return Credential{}, ErrOutOfRange
	}
	c := Credential{Nullifier: s.Nullifier(study), Address: s.Account(study).Address()}
	policy := k.Policy(r)
	proof, err := k.prove(k.assign(s, index, policy.PublicInputs(study, c)))
	if err != nil {
		return Credential{}, err
	}
	// A faulty proof need not be zero-knowledge, so it never leaves this function.
	c.Proof = encodeProof(proof)
	if err := policy.Verify(study, c); err != nil {
		return Credential{}, fmt.Errorf("check the new credential: %w", err)
	}
	return c, nil
}

func (k *Keys) derive() error {
	if err := k.powers.check(); err != nil {
		return err
	}
	system, err := compile()
	if err != nil {
		return err
	}
	opening := openingKey(&k.powers.tau)
	_, k.key, err = plonk.Setup(system,
		kzg.SRS{Pk: kzg.ProvingKey{G1: k.powers.monomials}, Vk: opening},
		kzg.SRS{Pk: kzg.ProvingKey{G1: k.powers.lagrange}, Vk: opening})
	if err != nil {
		return fmt.Errorf("derive the credential's keys: %w", err)
	}
	k.subtrees = k.list.subtreeRoots()
	k.root, _ = climb(k.subtrees, depth-subtreeDepth, 0)
	return nil
}

// assign returns the witness of the member at index.
func (k *Keys) assign(s Secret, index int, public fr.Vector) *circuit {
	c := &circuit{
		Root: public[0], Study: public[1], Nullifier: public[2], Address: public[3],
		Secret: s.scalar(), Index: index,
	}
	bounds := public[publicInputs-2*Attributes:]
	for i, v := range k.list.member(index).Values {
		c.Values[i], c.Least[i], c.Most[i] = v, bounds[i], bounds[Attributes+i]
	}
	_, lower := k.list.subtree(index)
	_, upper := climb(k.subtrees, depth-subtreeDepth, index/subtreeLeaves)
	for i, sibling := range append(lower, upper...) {
		c.Path[i] = sibling
	}
	return c
}

func (k *Keys) prove(assignment *circuit) (*plonk.Proof, error) {
	system, err := compile()
	if err != nil {
		return nil, err
	}
	witness, err := frontend.NewWitness(assignment, ecc.BN254.ScalarField())
	if err != nil {
		return nil, fmt.Errorf("assign the credential's witness: %w", err)
	}
	key := &plonk.ProvingKey{
		Kzg:         kzg.ProvingKey{G1: k.powers.monomials},
		KzgLagrange: kzg.ProvingKey{G1: k.powers.lagrange},
		Vk:          k.key,
	}
	// Without this option the parts of the quotient are not blinded, and an issuer, who knows tau,
	// could learn from their commitments.
	proof, err := plonk.Prove(system, key, witness, backend.WithStatisticalZeroKnowledge())
	if err != nil {
		// The solver's message has the values of wires, which may be secret.
		return nil, fmt.Errorf("%w: the prover failed", ErrProof)
	}
	return proof, nil
}
