package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/internal/goldentest"
)

func helpOf(t *testing.T, c *cobra.Command) string {
	t.Helper()
	var out strings.Builder
	c.SetOut(&out)
	if err := c.Help(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func findCommand(t *testing.T, path ...string) *cobra.Command {
	t.Helper()
	c, _, err := newRoot(streams{}).Find(path)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestHelp compares the help of some commands and their subcommands with golden files.
func TestHelp(t *testing.T) {
	for _, name := range []string{"account", "ask", "brain", "network"} {
		var all strings.Builder
		group := findCommand(t, name)
		for _, c := range append([]*cobra.Command{group}, group.Commands()...) {
			// The defaults of the global flags depend on the machine.
			own, _, _ := strings.Cut(helpOf(t, c), "\nGlobal Flags:")
			all.WriteString("$ " + c.CommandPath() + " --help\n" + own + "\n")
		}
		goldentest.Equal(t, filepath.Join("testdata", "help", name+".txt"), all.String(), "")
	}
}

// TestGroupedHelpListsEveryFlag checks that grouping neither drops nor duplicates a flag.
func TestGroupedHelpListsEveryFlag(t *testing.T) {
	for _, name := range []string{"ask", "dev", "node"} {
		c := findCommand(t, name)
		help := helpOf(t, c)
		for line := range strings.Lines(c.LocalFlags().FlagUsages()) {
			if n := strings.Count(help, line); n != 1 {
				t.Errorf("the help of %s has this line %d times:\n%s", name, n, line)
			}
		}
		if !strings.Contains(help, "Global Flags: --home, --json, --node, --quiet") {
			t.Errorf("the help of %s does not name the global flags:\n%s", name, help)
		}
	}
}

func TestAskHelpIsShort(t *testing.T) {
	const linesMax = 45
	if n := strings.Count(helpOf(t, findCommand(t, "ask")), "\n"); n > linesMax {
		t.Errorf("the help of ask has %d lines, want at most %d; move details to docs", n, linesMax)
	}
}

func TestBrainHelpGroupsEveryCommand(t *testing.T) {
	if !findCommand(t, "brain").AllChildCommandsHaveGroup() {
		t.Error("a subcommand of brain is in no group")
	}
}
