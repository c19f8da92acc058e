// Package errcodes lists the error codes with which the replicated log refuses a command.
//
// [Rows] returns the table. Package state, which refuses commands, and the public API, which
// reports the errors to clients, read the same rows. Errors that never reach the log, such as a
// malformed signature, are in package api. [FailureText] returns the display wording of the
// failure messages that the state stores with a task.
//
// # Caveats
//
// The numbers are stored in snapshots and recorded responses, and programs match on the words, so
// neither ever changes its meaning. A new error gets a new number and a new word.
package errcodes
