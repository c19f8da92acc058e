// Package protocol holds the parts of the proof protocol that prover and verifier share: the
// Fiat-Shamir transcript, the proof encoding, the projection matrix, and the linear claims that
// everything is reduced to. proofs/DESIGN.md gives the argument.
//
// [Session] fixes the order of messages: both sides feed it the messages and draw the challenges
// from it, so they cannot diverge. [Shape] derives every count from the System, and [Proof] is a
// proof in memory. [Place] links a proof to the others that share its challenges and its opening.
//
// Packages prover and verifier generate and verify proofs; this package does neither.
package protocol
