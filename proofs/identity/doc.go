// Package identity arithmetises a Plan: it derives the polynomial identities that a proof of a run
// must establish. The polynomials have integer coefficients, and each identity holds modulo one
// prime and X^N+1.
//
//   - [Build] returns the [System] of a Plan: polynomials ([Poly]), identities, and the way the
//     identities of a prime are combined ([Group]). The public polynomials are those of inputs,
//     outputs, encoded constants and keys; wires are the integers of a run that only the prover
//     knows. Prover and verifier build the same System independently.
//   - [Publics] holds the public polynomials of one task, validated and lifted to integers.
//   - [Collector] is the recorder that an engine fills while it runs the Plan; [Witness] holds the
//     recorded integers and the values derived from them. A prover passes in an [Arithmetic] with
//     vector kernels for those values, so that this package and its verifiers import none.
//   - [CheckExact] checks every identity with big integers and serves as the test oracle.
//
// # How steps become identities
//
// Each residue polynomial of a register is represented as a sum of products of polynomials, with
// coefficients modulo its prime, and most steps only rewrite such sums. A step that rounds or takes
// digits introduces new wires, which all primes share. A sum becomes a wire (KindValue) only if a
// product needs a short factor, if a rotation would have to be applied to many factors, or if the
// sum has grown too large. Integers above 60 bits are split into parts in base 2^48, each of which
// is a wire.
//
// # Bounds
//
// An identity is meaningful only if its two sides cannot differ by a multiple of the field's
// modulus r. [System.Check] adds up the proven bounds of all products in exact integers: public
// polynomials are bounded by their range, and wires by 36.7 sqrt(N) times their honest bound, which
// the projections prove. It fails closed: a Plan whose combinations could reach r/2 has no System.
// Honest bounds are worst cases over all inputs and keys, so no client can make an honest prover
// fail.
//
// # Caveats
//
// The identities state that the outputs result from applying the Plan's steps to the inputs, up to
// the slack in the wires: a rounding or digit may differ from the engine's by multiples of its
// modulus within the proven bound. CheckExact takes time quadratic in N. Nothing here runs in
// constant time, because the polynomials are those of ciphertexts.
package identity
