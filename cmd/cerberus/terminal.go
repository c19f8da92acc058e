package main

import (
	"os"

	"golang.org/x/term"
)

// isTerminal reports whether one of the standard streams is a terminal.
func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// terminal reports whether a person reads standard output. Scripts read all other output, so its
// form must not change.
func (g *globals) terminal() bool { return isTerminal(g.out) }

// brief reports whether to print the short form of a result.
func (g *globals) brief() bool { return g.terminal() && !g.verbose && !g.json }
