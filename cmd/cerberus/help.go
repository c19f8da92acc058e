package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// addGroup adds subcommands that the parent's help lists under a title.
func addGroup(parent *cobra.Command, title string, commands ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, c := range commands {
		c.GroupID = title
	}
	parent.AddCommand(commands...)
}

// flagGroup is a titled section of a command's flags.
type flagGroup struct {
	title string
	names []string
}

// groupFlags makes the help of a command without subcommands list its flags in groups. Flags that
// belong to no group come first, so a new flag is never missing from the help.
func groupFlags(c *cobra.Command, groups ...flagGroup) {
	c.SetUsageFunc(func(c *cobra.Command) error {
		if _, err := io.WriteString(c.OutOrStderr(), groupedUsage(c, groups)); err != nil {
			return fmt.Errorf("write usage: %w", err)
		}
		return nil
	})
}

func groupedUsage(c *cobra.Command, groups []flagGroup) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage:\n  %s\n", c.UseLine())
	if c.HasExample() {
		fmt.Fprintf(&b, "\nExamples:\n%s\n", c.Example)
	}
	names, lines := flagLines(c.LocalFlags().FlagUsages())
	ungrouped := slices.DeleteFunc(names, func(name string) bool {
		return name == "help" ||
			slices.ContainsFunc(groups, func(g flagGroup) bool { return slices.Contains(g.names, name) })
	})
	for _, g := range append([]flagGroup{{"Flags", ungrouped}}, groups...) {
		fmt.Fprintf(&b, "\n%s:\n", g.title)
		for _, name := range g.names {
			b.WriteString(lines[name])
		}
	}
	global, _ := flagLines(c.InheritedFlags().FlagUsages())
	fmt.Fprintf(&b, "\nGlobal Flags: --%s (see \"%s --help\")\n", strings.Join(global, ", --"),
		c.Root().Name())
	return b.String()
}

// flagLines splits cobra's listing of flags, which has one line per flag. It returns the flag names
// in order and each flag's line.
func flagLines(usages string) (names []string, lines map[string]string) {
	lines = make(map[string]string)
	for line := range strings.Lines(usages) {
		_, rest, _ := strings.Cut(line, "--")
		name, _, _ := strings.Cut(rest, " ")
		names, lines[name] = append(names, name), line
	}
	return names, lines
}
