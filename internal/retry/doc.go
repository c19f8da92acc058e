// Package retry provides a cancellable sleep and a retry loop with a fixed interval.
//
// Both use the system clock, even in a node that is configured with another clock. Neither has a
// timeout of its own: pass a context with a deadline.
package retry
