// Package bundle creates and verifies attestations. An attestation consists of the statement of the
// node that ran a task, its signature, the output ciphertexts, and the proof that the Brain
// computes those outputs from the inputs.
//
// A [Bundle] holds these four parts in one binary encoding ([Bundle.Encode], [Parse]). The node
// creates a statement with [NewStatement], proves it, and signs it with [Make]. The verifier
// derives everything that a statement refers to from its own sources ([Materials]): the Plan from
// the module, the digests from the blobs, and the setup from its own store. [Verify] compares the
// fields one by one and verifies the proof last; a [Report] describes what was proven and with
// which soundness.
//
// docs/FORMATS.md specifies the encoding under "Attestation bundles".
//
// # Caveats
//
// The proof holds up to the Plan's proven noise (fhe.Noise), so two bundles with different outputs
// can be valid for one task. It says nothing about the keys, the inputs or the quality of the
// model. It convinces the key holder, but not a third party, because a key holder and a node could
// collude. A client decrypts only after Verify has succeeded.
//
// The Signed part of a statement is the node's unproven claim.
//
// The package does not fetch or store data, run modules or generate proofs.
package bundle
