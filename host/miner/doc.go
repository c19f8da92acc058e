// Package miner leases tasks, runs them and proves their results.
//
// [Miner.Run] leases tasks from the log's queue (queue.go), runs them with package worker and
// records the outcomes (runner.go). [Miner.Prove] generates the proofs that this node owes
// (attest.go), and takes turns between clients (turns.go, seats.go). From proof version 2, it
// batches several proofs into one opening (company.go, batch.go). It also commits to clients' key
// sets, which speeds up verification (keys.go).
//
// Package validator verifies proofs, including those of its own node if no other node can.
//
// # Caveats
//
// All pending work is in the log, so a crash loses none. A task whose lease ends without a
// result goes to another node, and an owed proof is generated after the next start.
package miner
