// Package verifier verifies the proof of an attestation: that a Plan computes the output
// ciphertexts from the inputs under the evaluation keys, up to the Plan's proven noise.
//
// [Verify] takes all public values from its caller, which must have derived the Plan and compared
// the digests; it trusts nothing in the proof. Package bundle does both steps.
//
// # Caveats
//
// Memory is bounded by a few times the length of the proof, the public vectors (one field element
// per coefficient, view and core) and the caller's public polynomials. proofs/DESIGN.md states what
// is proven and under which assumptions.
//
// The package includes no engine and no prover, so that a client can run it in a browser.
package verifier
