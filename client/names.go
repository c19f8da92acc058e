package client

import (
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// Types that clients share with nodes, under names of this package.
type (
	// Answer is a Brain's decoded output: a label, and named numbers and vectors.
	Answer = hostcall.Answer
	// Number is one of the numbers of an [Answer].
	Number = hostcall.Number
	// Vector is one of the vectors of an [Answer].
	Vector = hostcall.Vector
	// IdentityKey signs the calls of one identity.
	IdentityKey = identity.Key
	// Sandbox runs the guests' code; several clients can share one.
	Sandbox = runtime.Runtime
)
