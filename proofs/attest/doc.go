// Package attest defines the statements that nodes sign and clients verify: the [Statement] of the
// node that ran a task, the [Verdict] of a validator that verified it, the [Holding], in which a
// node declares when it stored a blob, and, for libraries, the [LibraryCopy] and the [ScanReceipt].
//
// Each has one canonical text form, and the parsers accept only that form. A Statement has two
// parts. The bound part is the subject of the proof: the digests of module, Program, Plan, keys,
// inputs and outputs, the cost of the Plan ([Counters]), the setup, the versions that they depend
// on, and the task and its parties. [Statement.Digest] covers this part, and the proof's transcript
// starts with it. The signed-only part ([SignedOnly]) describes how the node ran the task and is
// not proven. [Statement.SigningDigest] covers both parts, under its own label.
//
// Package host/identity generates keys and signs with them; [Recover] returns the signer.
// docs/FORMATS.md specifies the texts under "Statements and verdicts", "Holdings" and "Statements
// about libraries".
//
// # Caveats
//
// A valid signature identifies the author of a statement but does not show that it is true: package
// bundle verifies the proof and compares every field with the values that the verifier derived.
// This package handles no ciphertexts, proofs or stored state.
package attest
