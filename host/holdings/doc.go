// Package holdings implements the blob custody journal: a node's record of which blobs it
// held, when and why. The journal shows where the data of a task was stored, and it is the
// basis of deletion receipts. It only records; the replicated state decides which blobs a node
// stores.
//
// A [Journal] is one append-only file. [Journal.Add] returns once its events are on stable
// storage; concurrent callers share one fsync. [Journal.Stays] returns the intervals during
// which the node held a blob, in the form that package attest signs.
//
// # Layout
//
//	holdings       the journal: a header and records of 64 bytes, see record.go
//	holdings.tmp   the new journal during a compaction
//
// # Caveats
//
// The file's size is bounded. A full journal is compacted to the blobs that are still present
// and the most recent finished intervals. [Journal.Since] returns the time since which the
// journal is complete. A corrupt record resets that time to the present.
//
// The journal and the blobs are not updated atomically. After a crash, their owner reconciles
// them using [Journal.Present].
package holdings
