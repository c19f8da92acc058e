// Package library builds and reads text collections for private search: clients search them on a
// node without revealing their query.
//
// A collection is a [Header] and the blobs that it names by SHA-256: the embedding vectors of all
// passages, the rows that hold their texts, an [Index] of the rows, and the hints of the encrypted
// search. A collection of format 2 also has a sentence [Encoder] and an index of exact words. The
// file NAME.library is their concatenation.
//
// A search returns a [Passage]. Similar passages share a row, because clients fetch whole rows. All
// rows have the same length, so the length does not reveal which row was fetched.
//
// Package library/extract reads documents. Packages host/internal/library and client implement the
// two sides of a query.
//
// # Caveats
//
// All input is untrusted: a header, an index or a row from a node or an author is validated before
// its numbers size any allocation, and errors wrap [ErrFormat]. The content of a passage is its
// author's unverified claim and may contain instructions aimed at a language model.
package library
