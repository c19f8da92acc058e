// Package list implements sealed lists: tables of encrypted entries that a client can only look up
// with the help of a node that holds the list's secret key, and that node does not see the lookup.
//
// The author reduces each key of an entry to the normal form of its [Rule] and evaluates a
// verifiable oblivious pseudorandom function (OPRF, RFC 9497) on it. The [Output] determines the
// entry's row, a tag that identifies it, and a pad that encrypts its value. [Build] writes the rows
// to a [File], whose [Header] holds the digests of all parts. The file contains no secret.
//
// A client takes four steps:
//
//  1. [Header.Question] turns the cells of a question into keys.
//  2. [Blind] hides them, a member calls [SecretKey.Evaluate], and [Request.Finalize] verifies the
//     member's proof and returns the outputs.
//  3. The client fetches the row [Header.RowOf] of each output privately from the table of
//     [NewTable], or downloads all rows.
//  4. After its last call, it verifies the rows with [Digests.Row] and calls [Question.Answer].
//
// docs/FORMATS.md specifies the bytes.
//
// # Caveats
//
// The holder of the secret key can test any guess, and can compute its row: a row must never be
// fetched in the clear. The number of entries and the length of values are public. This package
// does not authenticate a header; the seal does. Normalising and answering take time that depends
// on the question and the answer.
package list
