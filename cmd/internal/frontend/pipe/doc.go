// Package pipe serves the protocol of docs/internals/pipe.md: calls and replies as lines of JSON,
// between a program and the cerberus process that it started.
//
// [Serve] frames, bounds and cancels calls. A [Handler] answers them; [Calls.Handle] is the one
// that passes them to a gateway, which verifies answers and keeps the budget.
//
// The package authenticates no one: a process that can write to the pipe can use its keys.
package pipe
