// Package ceremonies guides the parties of a ceremony for a proving setup. It starts one, knows the
// default beacon, says which step is next, and turns errors into advice with an exit code.
//
// The protocol is in proofs/ceremony. This package may also use client, usage and display. It gets
// the time as a parameter, and prints nothing.
package ceremonies
