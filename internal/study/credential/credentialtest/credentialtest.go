// Package credentialtest makes credentials for tests and benchmarks, in milliseconds instead of a
// second each.
//
// Its lists have a published tau. With it, the simulator of PLONK's zero-knowledge argument makes
// proofs that verify without a witness, and at the same cost to the verifier as real ones. Anyone
// can forge credentials for these lists, so they must never be used in a real study.
package credentialtest

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/credential"
)

// seed is the 64 bytes that [credential.NewList] takes for tau.
const seed = "This tau is public. It serves tests and benchmarks, never people"

// The last points of a policy are the commitments S1, S2, S3, Ql, Qr, Qm, Qo and Qk.
const commitments = 8

// Issuer has a list for which [Simulate] makes credentials. Real credentials work too.
type Issuer struct{ list []byte }

// NewIssuer makes a list with the published tau.
func NewIssuer(issuer abi.Address, attributes []string, members []credential.Member) (
	*Issuer, error,
) {
	list, err := credential.NewList(issuer, attributes, members, bytes.NewBufferString(seed))
	if err != nil {
		return nil, fmt.Errorf("make a test list: %w", err)
	}
	return &Issuer{list: list}, nil
}

// List returns the list's file.
func (i *Issuer) List() []byte { return i.list }

// Policy returns a policy that belongs to no list, and accepts the credentials of [Simulate].
func Policy() *credential.Policy {
	b := make([]byte, credential.PolicyBytes-bn254.SizeOfG2AffineCompressed-
		commitments*bn254.SizeOfG1AffineCompressed)
	b[0] = 1 // the version
	secret := tau()
	inG2 := new(bn254.G2Affine).ScalarMultiplicationBase(secret.BigInt(new(big.Int))).Bytes()
	b = slices.Concat(b, inG2[:])
	for range commitments {
		point := times(generator(), secret)
		compressed := point.Bytes()
		b = slices.Concat(b, compressed[:])
		secret.Square(&secret)
	}
	policy, _ := credential.ParsePolicy(b) // well-formed, as this package's test shows
	return policy
}

// Simulate returns a credential that the policy accepts, whether or not the secret is listed. The
// policy must be that of [Policy] or of an [Issuer]'s list.
func Simulate(p *credential.Policy, s credential.Secret, study abi.Digest) credential.Credential {
	c := credential.Credential{Nullifier: s.Nullifier(study), Address: s.Account(study).Address()}
	var key [commitments]bn254.G1Affine
	encoded := p.Bytes()[credential.PolicyBytes-commitments*bn254.SizeOfG1AffineCompressed:]
	for i := range key {
		_, _ = key[i].SetBytes(encoded[i*bn254.SizeOfG1AffineCompressed:]) // a parsed policy's
	}
	c.Proof = simulate(key, p.PublicInputs(study, c))
	return c
}

func tau() fr.Element { return *new(fr.Element).SetBytes([]byte(seed)) }
