package scan

import (
	"errors"
	"fmt"
)

var (
	// ErrShape is returned for a shape that no table can have.
	ErrShape = errors.New("invalid table shape")
	// ErrVector is returned for a vector of a table that is longer than [PassageLength].
	ErrVector = fmt.Errorf("longer than %d", PassageLength)
	// ErrQuestion is returned for numbers that cannot be asked with, and for bytes that are no
	// question for the table.
	ErrQuestion = errors.New("invalid question")
	// ErrHint is returned for bytes that are no hint of a table of that shape.
	ErrHint = errors.New("invalid hint")
	// ErrAnswer is returned for bytes that are no answer to the question.
	ErrAnswer = errors.New("invalid answer")
)
