// Package garble scores a secret row with a secret forest, in one question and one answer, and
// without keys. It is experimental: docs/security/protocol.md has its claims, and docs/FORMATS.md
// its bytes.
//
// [Compile] turns the trees into a branching [Program], of which a client knows only the [Face].
// For each row:
//
//  1. The client hides the digits of the row's keys in curve points ([Face.Hide]).
//  2. The member answers with an oblivious transfer of the labels of those bits (transfer.go).
//  3. A garbled circuit compares the keys with the secret thresholds, copies the results, and
//     shuffles the copies (circuit.go, network.go).
//  4. The client walks the garbled program, in which each result opens one of a node's two edges.
//     The edges add up to the scores plus a uniform error (garbler.go, open.go).
//
// Two garblings with the same seed and any difference reveal the whole model. Therefore
// [Garbler.Answer] draws its own nonce, and [Garbler.Digest], which takes one, returns no answer.
//
// Two members must produce the same bytes, so any change of the compilation or the garbling needs a
// new [Version].
package garble
