// Package logbook is the node's client of the raft log.
//
// A [Book] reads the latest state and holds the node's identity. [ProposeOwn] proposes a
// command in the node's name and retries until the outcome is known. [Repeat] polls the log
// for work, and [Rests] tracks the items to skip during a backoff. Commands signed by clients
// are proposed by package service.
//
// # Caveats
//
// The fields of a Book are set while the node is opened and must not change after it starts.
package logbook
