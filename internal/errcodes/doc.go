// Package errcodes is the table of why the replicated log refuses a command.
//
// [Rows] lists them. Package state, which refuses, and the public API, which tells clients, read
// the same rows.
//
// # Caveats
//
// Numbers are in snapshots and in recorded responses, and programs read the words: neither ever
// changes its meaning. A new refusal gets a new number and a new word.
//
// # What it is not
//
// Refusals that never reach the log, such as a malformed signature, are in package api.
package errcodes
