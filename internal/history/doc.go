// Package history implements the file of `cerberus network checkpoint`: a signed root of a
// cluster's receipts, with the hashes below it. They let a verifier relate any saved receipt and
// any earlier checkpoint to that root without a node.
package history
