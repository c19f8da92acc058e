package spec

import (
	"errors"
	"fmt"
	"strings"
)

// ErrModel is wrapped by errors about a model, its rows or the options.
var ErrModel = errors.New("the model cannot be imported")

// Problem is one reason why a model cannot be imported.
//
//nolint:errname // The name is part of the vocabulary of refusals.
type Problem struct {
	// What names the cause, and Try the smallest change that removes it.
	What string `json:"what"`
	Try  string `json:"try,omitempty"`
}

// Error implements error.
func (p Problem) Error() string {
	if p.Try == "" {
		return p.What
	}
	return p.What + "; " + p.Try
}

// Unwrap returns [ErrModel].
func (Problem) Unwrap() error { return ErrModel }

// Problems are all reasons that were found at once.
//
//nolint:errname // see [Problem]
type Problems []Problem

// Error lists each problem on its own line.
func (p Problems) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%v:", ErrModel)
	for _, one := range p {
		b.WriteString("\n  - " + one.Error())
	}
	return b.String()
}

// Unwrap returns [ErrModel].
func (Problems) Unwrap() error { return ErrModel }

// OrPublic ends the advice for a model that cannot be sealed.
const OrPublic = ", or omit --sealed if the model may be public"
