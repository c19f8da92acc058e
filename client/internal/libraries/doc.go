// Package libraries asks a published collection of texts, so that nodes learn neither the question
// nor the passages found.
//
// [Open] meets the nodes. [Library.Ask] prepares the hints or the texts (prepare.go), has the nodes
// search (scan.go), chooses and fetches rows (rows.go, fetch.go), and ranks their passages
// (rank.go).
package libraries
