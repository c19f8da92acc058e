// Package compat decides which incompatible changes the file api/except.txt permits. The command
// tools/api finds the changes to Go packages, and package rules those to validation rules.
package compat

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ErrExcept is returned for an exception that has no reason.
var ErrExcept = errors.New("compat: invalid exceptions")

// Exceptions parses a list of permitted breaks. Each needs a reason: a comment above it, with no
// empty line in between.
func Exceptions(data []byte) ([]string, error) {
	var lines []string
	reason := false
	for line := range strings.Lines(string(data)) {
		switch line = strings.TrimRight(line, "\r\n"); {
		case line == "":
			reason = false
		case strings.HasPrefix(line, "#"):
			reason = reason || strings.Trim(line, "# ") != ""
		case !reason:
			return nil, fmt.Errorf("%w: %q has no comment with its reason", ErrExcept, line)
		default:
			lines = append(lines, line)
		}
	}
	return lines, nil
}

// Permit returns the breaks that no exception permits, and the exceptions that permit no break. An
// exception that ends in * permits every break with that prefix.
func Permit(breaks, exceptions []string) (forbidden, unused []string) {
	forbidden = slices.Clone(breaks)
	for _, e := range exceptions {
		prefix, wildcard := strings.CutSuffix(e, "*")
		before := len(forbidden)
		forbidden = slices.DeleteFunc(forbidden, func(line string) bool {
			return line == e || wildcard && strings.HasPrefix(line, prefix)
		})
		if len(forbidden) == before {
			unused = append(unused, e)
		}
	}
	return forbidden, unused
}
