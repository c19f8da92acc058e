package cli

import (
	"encoding/json"
	"fmt"
	"os"

	"golang.org/x/term"
)

// Printf prints to standard output. Pass foreign text through [display.Plain].
func (env *Env) Printf(format string, args ...any) error {
	if _, err := fmt.Fprintf(env.Out, format, args...); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// PrintJSON prints one value as indented JSON.
func (env *Env) PrintJSON(v any) error {
	enc := json.NewEncoder(env.Out)
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// Terminal reports whether a person reads standard output. Scripts read all other output, so its
// form must not change.
func (env *Env) Terminal() bool { return IsTerminal(env.Out) }

// Brief reports whether to print the short form of a result.
func (env *Env) Brief() bool { return env.Terminal() && !env.Verbose && !env.JSON }

// IsTerminal reports whether one of the standard streams is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
