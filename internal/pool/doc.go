// Package pool defines the digests that a pool's key signs and that every replica verifies.
//
// The rules of pools are in package raftstore/state, the node's side of the protocol is in
// host/internal/pool, and the worker in cmd/internal/pool/worker. DESIGN.md explains them.
package pool
