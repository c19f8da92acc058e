// Package worker forwards to [github.com/cerberus-host/cerberus/host/miner/worker].
//
// Deprecated: Import host/miner/worker.
package worker

import (
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// Aliases of the types in host/miner/worker.
//
//nolint:revive // documented there
type (
	Blobs     = worker.Blobs
	Cause     = worker.Cause
	Config    = worker.Config
	Engines   = worker.Engines
	Error     = worker.Error
	NamedBlob = attest.NamedDigest
	Output    = worker.Output
	Proof     = worker.Proof
	Proven    = worker.Proven
	Proving   = worker.Proving
	Result    = worker.Result
	Task      = worker.Task
	Timings   = worker.Timings
	Variants  = worker.Variants
	Worker    = worker.Worker
)

// Causes of failed tasks.
const (
	CauseBadInput = worker.CauseBadInput
	CauseBlob     = worker.CauseBlob
	CauseDeadline = worker.CauseDeadline
	CauseEngine   = worker.CauseEngine
	CauseGuest    = worker.CauseGuest
	CauseInternal = worker.CauseInternal
	CauseProgram  = worker.CauseProgram
	CauseResource = worker.CauseResource
)

// New calls [worker.New].
func New(cfg Config) *Worker { return worker.New(cfg) }
