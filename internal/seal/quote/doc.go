// Package quote keeps the evidence of one garbled row: the row, the secret that hid it, and the
// answer that the members have signed.
//
// A member signs the digests of a seal's record, a question and an answer. The record names the
// author and the module, and the question is a commitment to the row's keys: opening it to other
// keys takes a discrete logarithm. So anybody who holds a [Quote] can compute the outputs that its
// signers gave to those keys, and its holder cannot change them.
//
// The package runs no guest. Package client ties the keys to the request, and the outputs to the
// result. docs/FORMATS.md has the encoding.
package quote
