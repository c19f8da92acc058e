// Package worker mines or validates for a pool, with outbound calls only.
//
// [Run] polls a node (poll.go) and does each assignment (job.go) with the sandbox, engines, prover
// and verifier of a node (machine.go). A worker keeps no state: the log has its assignments, and
// its directory is only a cache (blobs.go).
package worker
