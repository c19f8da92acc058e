// Package receipt defines a cluster's receipts, which record completed operations, the Merkle tree
// that holds them, and the checkpoints, which are signed roots of that tree. A receipt can be
// verified offline, years later, from its inclusion path and a checkpoint.
//
// A receipt shows what the cluster recorded. It does not show that a result is correct; that takes
// a proof.
package receipt
