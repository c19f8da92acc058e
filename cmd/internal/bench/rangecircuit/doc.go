// Package rangecircuit is the benchmark baseline for the attestations of package prover. It
// expresses one key switch in the conventional way, as one Groth16 circuit with a range check for
// every coefficient.
//
// [Instance] is one key switch with single-prime digits. The digits, both remainders modulo the
// special prime, the outputs and the quotients are private and range-checked with gnark's
// std/rangecheck; the identities are checked at one point derived from the commitment to all of
// them. [Compile] builds the circuit, and the methods of [Circuit] are the operations to time.
//
// # Caveats
//
// The circuit is insecure and serves only for benchmarks: the keys and the switched ciphertext are
// circuit constants, and the outputs are not bound to anything. This makes it cheaper than a usable
// circuit.
package rangecircuit
