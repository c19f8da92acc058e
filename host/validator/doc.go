// Package validator verifies attestations for the cluster: it derives the Plan itself,
// verifies a miner's bundle against it, and signs a verdict. It has no engine and runs no
// Plan, so it does not have to trust any arithmetic kernel.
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
