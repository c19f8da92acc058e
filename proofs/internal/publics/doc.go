// Package publics evaluates the public polynomials of a task at a point, for prover and verifier.
//
// [Evaluate] reads residues in place. It multiplies a rotated polynomial with a rotated vector of
// powers, adds up sums of rotated inputs before it evaluates them, and skips the zeros of constants
// in X^gap. The inner products are those of protocol.View.
package publics
