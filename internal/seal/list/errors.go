package list

import (
	"errors"
	"fmt"
)

var (
	// ErrFormat is returned for bytes that are not a list of this version, or a part of one.
	ErrFormat = errors.New("invalid list")
	// ErrKey is returned for a key that has no normal form under its rule.
	ErrKey = errors.New("invalid key")
	// ErrValue is returned for a value that cannot be stored.
	ErrValue = errors.New("invalid value")
	// ErrElement is returned for a batch that is empty or too long, or that contains an invalid or
	// neutral group element.
	ErrElement = errors.New("invalid OPRF element")
	// ErrProof is returned when an evaluation was not proven to use the list's secret key.
	ErrProof = errors.New("invalid OPRF proof")
	// ErrRow is returned for a row that differs from the author's, or is not the row of its key.
	ErrRow = errors.New("invalid row")
	// ErrNoKey is returned when the author's store does not have the secret key of a list.
	ErrNoKey = errors.New("missing secret key")
	// ErrEmpty is returned when there are no entries to build a list from.
	ErrEmpty = errors.New("the list has no entries")
	// ErrTooLarge is returned when the entries do not fit into a table.
	ErrTooLarge = errors.New("the list is too large")
)

// CellError is an [ErrKey] or [ErrValue] with the cell that caused it.
type CellError struct {
	// Entry is the entry that [Build] rejected. It is zero for a question.
	Entry Entry
	// Index counts the key columns and then the value columns from 0, and Column is the name.
	Index  int
	Column string
	Err    error
}

// Error implements error. It does not quote the cell, which may be secret.
func (e *CellError) Error() string {
	if e.Entry.Line > 0 {
		return fmt.Sprintf("line %d, column %q: %v", e.Entry.Line, e.Column, e.Err)
	}
	return fmt.Sprintf("column %q: %v", e.Column, e.Err)
}

// Unwrap returns the cause.
func (e *CellError) Unwrap() error { return e.Err }
