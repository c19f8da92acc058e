// Package challenge benchmarks miners. A validator asks a miner for a computation whose result
// it knows, and the replicated log times the answer, so no node declares its own speed.
//
// The computation is the standard challenge: one fixed Plan with the operations that Brains
// use (ciphertext products, rotations, products with constants and rescaling), in the ring
// that they use. Its operands are random residues that any node can expand from a seed. They
// encrypt nothing, but an engine cannot tell. The Plan runs for a number of rounds. Each round
// expands its operands from the digest of the previous output, so rounds cannot run
// concurrently.
//
//   - [Solver] computes answers. Engines are bit-exact, so all nodes get the same digest.
//   - [Validator] picks an unpredictable miner and time, computes the answer, commits to it in
//     the log, waits, and opens the commitment.
//   - [Miner] answers immediately.
//
// # Meaning of a speed
//
// A speed is the number of rounds divided by the time between two log entries. That time
// includes the raft latency of both entries, the expansion and loading of keys (as in a new
// client's first task), and any other work of the miner. Nothing is subtracted.
//
// # Caveats
//
// A speed is informational and a hint for placement. It is not a basis for trust or payment: a
// miner can borrow a faster machine, and a validator can leak the answer to a miner in
// advance. The unpredictable timing mitigates the first attack. The second is mitigated
// because all validators measure and the latest measurement counts. See docs/security/threats.md.
//
// A challenge proves nothing about a task; attestations do.
package challenge
