// Package fhe defines the core types for homomorphic encryption in cerberus: parameter
// sets, ciphertexts and keys in canonical form, the Program that a Brain records, the Plan that it
// compiles to, and the Engine interface that executes Plans. It exposes no types of a third-party
// encryption library.
//
// The main types and functions are:
//
//   - [Params], a named, validated parameter set (params.go);
//   - [Program], the typed graph that infer records through a [Builder] (program.go);
//   - [EvalClear], which evaluates a Program on plaintext numbers: the clear twin (clear.go);
//   - [Plan], the exact list of RLWE-level steps that package squeeze compiles a Program to
//     (plan.go);
//   - [Ciphertext] and [KeySet], which client and node exchange (ciphertext.go, keyset.go), always
//     in the coefficient domain with canonical residues;
//   - [Engine], which executes Plans; all engines return identical bytes (engine.go).
//
// # Caveats
//
// A Program depends only on the module and the public arguments, and a Plan only on the Program,
// the model and the parameter set; each has a digest over a canonical text. Neither depends on
// hardware floating point: constants are integers with a binary exponent, and scales are 128-bit
// binary floats computed with integer arithmetic.
//
// CKKS results are approximate and are for the key holder only: never send a decrypted value to a
// party that may see ciphertexts (IND-CPA-D).
package fhe
