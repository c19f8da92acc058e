// Package service implements the Connect services of the public API: tasks, blobs, Brains,
// libraries, seals, nodes, accounts and the network. tasks.go queues tasks for package miner.
// seal.go publishes seals, whose questions package seal/member answers.
//
// [New] creates one backend for each service of the schema. A backend first checks the state
// and rejects requests that cannot succeed, then proposes a command in the name of the client
// that signed the call. refusal.go maps the errors of the node's components to API errors.
// HTTP and signature verification are in packages api and identity.
//
// # Caveats
//
// The log is authoritative. A backend's own checks only make the error faster and clearer.
package service
