// Package search ranks the passages of a library by meaning and by exact words.
//
// The meaning of a passage is the cosine between its vector and the question's, which nodes compute
// under encryption. Exact words are scored on the client, with BM25 over a public [Lexicon]. A
// search has two stages:
//
//  1. [Query.Shortlist] scores all passages in both ways, to choose the rows to fetch.
//  2. [Query.Rank] scores the fetched passages from their full text.
//
// The terms of a text and the bytes of a lexicon are part of the library format and must not
// change. Scores are floating-point numbers, because only the reader sees them. See
// library/DESIGN.md.
package search
