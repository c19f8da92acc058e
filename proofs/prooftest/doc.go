// Package prooftest provides fixtures for tests of proofs: small insecure parameter sets, a few
// Plans, the Programs of the shipped Brains ([Brains]), and [Execute], which runs a Plan on the
// reference engine and returns a [Run] with all inputs of a prover and a verifier.
//
// # Caveats
//
// The helpers fail the test instead of returning errors. Inputs and keys are uniform polynomials
// unless a test supplies its own; a proof cannot distinguish them from noise. The package neither
// generates nor verifies proofs, so tests of either side can use it.
package prooftest
