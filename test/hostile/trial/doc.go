// Package trial runs the cases of package hostile against the sandbox, and reports the outcome of
// each and its cost to the host process.
//
// [New] creates a [Trial] with its own sandboxes. [Trial.Run] runs one case and returns a [Result]:
// the outcome, the duration, the time past the deadline, the delay of a concurrent heartbeat, and
// the memory used. An unexpected outcome is an error in the Result, not a panic.
//
// # Caveats
//
// Durations are wall-clock times and depend on the machine's load. Memory is measured for the whole
// process, so cases run sequentially; it is 0 where the system does not report it.
//
// A trial runs in the calling process, so a sandbox failure crashes the caller, which is how a test
// detects it.
package trial
