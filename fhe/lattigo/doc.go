// Package lattigo implements the reference engine and client-side encryption on the rlwe and ring
// layers of Lattigo v5. It is the only package that depends on Lattigo, and it exposes none of
// Lattigo's types.
//
// [New] creates the engine. It is composed of Lattigo's public primitives (digit decomposition,
// hoisted gadget product, division by P, automorphism by index, rescale) and returns the same bytes
// as Lattigo's own ckks evaluator, but can also report the integers that a run decomposed and
// rounded ([fhe.Recorder]). Package fhe/fhetest compares other engines with it.
//
// A client uses [GenerateSecret], [GenerateKeys], [EncryptVector] and [DecryptVector].
// [EncryptInput] encrypts the large inputs of the conjugate-invariant ring with the native kernels,
// and [MultiplyBySecret] uses them to decrypt many ciphertexts of level 0.
//
// # Caveats
//
// The Lattigo version is pinned: its base extension estimates a quotient with float64 divisions,
// and the rare coefficient where that estimate is off by one is part of the reference result. The
// divisions cannot be contracted, so the bytes are the same on every machine.
//
// The engine uses one core per run; it is written as a reference, not for speed. Of the
// client's code, only the parts that docs/security/checks.md lists are tested to run in constant
// time. The result of [DecryptVector] is for the key holder only: a party that sees ciphertexts
// must not see it (IND-CPA-D).
package lattigo
