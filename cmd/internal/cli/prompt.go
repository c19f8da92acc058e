package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// askYes asks a question at the terminal, and reports whether the answer is yes.
func (env *Env) askYes(question string) (bool, error) {
	fmt.Fprintf(env.Err, "%s? [y/N] ", question)
	line, err := bufio.NewReader(io.LimitReader(env.In, 1<<10)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return false, fmt.Errorf("read answer: %w", err)
	}
	word := strings.ToLower(strings.TrimSpace(line))
	return word == "y" || word == "yes", nil
}

// Confirm asks on the terminal before something that cannot be undone.
func (env *Env) Confirm(question string) error {
	f, ok := env.In.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return usage.Errorf("cannot confirm without a terminal; rerun with --yes to confirm: %s",
			question)
	}

	fmt.Fprintf(env.Err, "%s\ntype yes to continue: ", question)
	line, err := bufio.NewReader(f).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read answer: %w", err)
	}
	if strings.TrimSpace(line) != "yes" {
		return usage.Errorf("cancelled; nothing was changed")
	}
	return nil
}
