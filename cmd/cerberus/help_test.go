package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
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
	c, _, err := newRoot(cli.Streams{}).Find(path)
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
		for _, flag := range visitedBy(c.LocalFlags().VisitAll) {
			if n := strings.Count(help, "\n      --"+flag.Name+" "); n != 1 && !flag.Hidden {
				t.Errorf("the help of %s lists --%s %d times", name, flag.Name, n)
			}
		}
		if !strings.Contains(help, "Global Flags: --home, --identity, --json, --node, --quiet") {
			t.Errorf("the help of %s does not name the global flags:\n%s", name, help)
		}
	}
}

func TestAskHelpFitsAScreen(t *testing.T) {
	const linesMax = 36
	text := cli.Help(findCommand(t, "ask"), nil, true)
	if n := strings.Count(text, "\n"); n > linesMax || !strings.Contains(text, " --guest-time") {
		t.Errorf("the help of ask has %d lines, want at most %d that name all flags:\n%s", n, linesMax,
			text)
	}
}

// TestHelpBeginsWithExamples checks that every command has examples, and that they parse.
func TestHelpBeginsWithExamples(t *testing.T) {
	for todo := []*cobra.Command{newRoot(cli.Streams{})}; len(todo) > 0; todo = todo[1:] {
		c := todo[0]
		if c.Short == "" { // only the program itself runs it
			continue
		}
		todo = append(todo, c.Commands()...)
		if !strings.HasPrefix(helpOf(t, c), c.Short+"\n\nExamples:\n  ") {
			t.Errorf("the help of %q does not begin with examples", c.CommandPath())
		}
		for _, line := range commandLines("```\n" + c.Example) {
			if err := checkCommand(line); err != nil {
				t.Errorf("%s: %v", line, err)
			}
		}
		for name := range strings.FieldsSeq(c.Annotations["usual flags"]) {
			if c.Flags().Lookup(name) == nil {
				t.Errorf("%q has no flag --%s", c.CommandPath(), name)
			}
		}
	}
}

func TestBrainHelpGroupsEveryCommand(t *testing.T) {
	if !findCommand(t, "brain").AllChildCommandsHaveGroup() {
		t.Error("a subcommand of brain is in no group")
	}
}
