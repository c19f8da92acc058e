// Package validator verifies attestations for the cluster: it derives the Plan itself,
// verifies a miner's bundle against it, and signs a verdict. Verifying a proof needs no
// engine, so it does not have to trust any arithmetic kernel. The exception is a Brain that is
// checked by a rerun: the validator executes its Plan with a [Runner] and compares the digests of
// the outputs.
//
// [Validator.Judge] takes a [Subject], the log's record of a task and its proof. It returns a
// verdict, or an error if it cannot reach one: an unreadable blob, for example, is not
// evidence against the miner.
//
// # Caveats
//
// Verdicts matter for the cluster's accounting. A client verifies proofs itself and needs no
// validator.
package validator
