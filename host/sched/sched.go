// Package sched forwards to [github.com/cerberus-host/cerberus/host/miner/sched].
//
// Deprecated: Import host/miner/sched.
package sched

import "github.com/cerberus-host/cerberus/host/miner/sched"

// Aliases of the types in host/miner/sched.
//
//nolint:revive // documented there
type (
	Candidate = sched.Candidate
	Config    = sched.Config
	Lease     = sched.Lease
	Queue     = sched.Queue
	Runner    = sched.Runner
	Scheduler = sched.Scheduler
)

// ErrTaken is [sched.ErrTaken].
var ErrTaken = sched.ErrTaken

// New calls [sched.New].
func New(cfg Config) *Scheduler { return sched.New(cfg) }
