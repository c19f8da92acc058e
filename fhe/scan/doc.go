// Package scan implements private search and private information retrieval by multiplying an
// encrypted vector with a public table of small numbers. It lets a client search and read a library
// without revealing its query. For a search, the question is an embedding vector and the table has
// one embedding per passage; for a fetch, the question selects a row and the table has the bytes of
// all rows.
//
// A node builds a [Table] and answers questions from it. A client creates an [Asker] from the
// table's hint, encrypts questions and decrypts the answers. Both start from the [Shape] of the
// table and the [Seed] of the public half of all questions.
//
// DESIGN.md describes the scheme, its errors, why it hides the question, and the encodings of
// questions, hints and answers.
//
// # Caveats
//
// The table and its hint are public. Only the content of a question is hidden, not its existence or
// its shape. This package does not detect a wrong answer from a node. Nothing runs in constant
// time.
package scan
