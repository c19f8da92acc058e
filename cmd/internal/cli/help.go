package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const (
	// helpColumns is the width at which help wraps a list of names.
	helpColumns = 80
	// briefFlags is how many flags the brief help describes without sorting out the less usual, and
	// briefLines is how much of a description it shows.
	briefFlags, briefLines = 8, 15
)

// AddGroup adds subcommands that the parent's help lists under a title, after those with earlier
// titles. Commands with an empty title come last.
func AddGroup(parent *cobra.Command, title string, commands ...*cobra.Command) {
	if title != "" && !parent.ContainsGroup(title) {
		parent.AddGroup(&cobra.Group{ID: title, Title: title})
	}

	for _, c := range commands {
		c.GroupID = title
	}
	parent.AddCommand(commands...)
}

// usualAnnotation is the key of [UsualFlags] among a command's annotations.
const usualAnnotation = "usual flags"

// UsualFlags returns the Annotations of a command with many flags, whose help lists these first.
func UsualFlags(names ...string) map[string]string {
	return map[string]string{usualAnnotation: strings.Join(names, " ")}
}

// FlagGroup is a titled section of a command's flags.
type FlagGroup struct {
	Title string
	// Names are those of the flags, without dashes.
	Names []string
}

// GroupFlags makes the help of c and its subcommands begin with examples and the usual flags, and
// list the other flags in groups.
func GroupFlags(c *cobra.Command, groups ...FlagGroup) {
	c.SetHelpFunc(func(c *cobra.Command, _ []string) {
		verbose, _ := c.Root().PersistentFlags().GetBool("verbose")
		out := c.OutOrStdout()
		if _, err := io.WriteString(out, Help(c, groups, IsTerminal(out) && !verbose)); err != nil {
			c.PrintErrln("write help:", err)
		}
	})
}

// Help returns a command's help. The brief form only names the less usual flags and shortens a long
// description, so that the examples stay on the screen.
func Help(c *cobra.Command, groups []FlagGroup, brief bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n", c.Short)
	if c.HasExample() {
		fmt.Fprintf(&b, "\nExamples:\n%s\n", c.Example)
	}

	fmt.Fprintf(&b, "\nUsage:\n  %s\n", c.UseLine())
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "  %s [command]\n", c.CommandPath())
		writeCommands(&b, c)
	}

	names, lines := flagLines(c.LocalFlags().FlagUsages())
	usual, groups := arrangeFlags(names, strings.Fields(c.Annotations[usualAnnotation]), groups)
	writeFlags(&b, FlagGroup{"Flags", usual}, lines)
	if c.Long != "" {
		writeLong(&b, c.Long, brief && !c.HasAvailableSubCommands())
	}

	var more []string
	for _, g := range groups {
		if brief && len(names) > briefFlags {
			more = append(more, g.Names...)
		} else {
			writeFlags(&b, g, lines)
		}
	}

	if len(more) > 0 {
		fmt.Fprintf(&b, "\nMore Flags (--help --verbose describes them):\n%s", wrapFlags(more))
	}
	if global, _ := flagLines(c.InheritedFlags().FlagUsages()); len(global) > 0 {
		fmt.Fprintf(&b, "\nGlobal Flags: --%s (see \"%s --help\")\n", strings.Join(global, ", --"),
			c.Root().Name())
	}
	return b.String()
}

// writeLong writes a command's description, or in the brief form its first paragraphs.
func writeLong(b *strings.Builder, text string, brief bool) {
	lines := 0
	for paragraph := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		n := strings.Count(paragraph, "\n") + 1
		// An indented paragraph belongs to the sentence before it.
		if brief && lines > 0 && lines+n > briefLines && !strings.HasPrefix(paragraph, " ") {
			b.WriteString("\nThe description continues with --help --verbose.\n")
			return
		}
		lines += n
		fmt.Fprintf(b, "\n%s\n", paragraph)
	}
}

// pathOf returns a command's path without the program's name.
func pathOf(c *cobra.Command) string {
	_, path, _ := strings.Cut(c.CommandPath(), " ")
	return path
}

// writeCommands lists the subcommands of c by group.
func writeCommands(b *strings.Builder, c *cobra.Command) {
	rest := &cobra.Group{Title: "Commands:"}
	if len(c.Groups()) > 0 {
		rest.Title = "Additional Commands:"
	}
	for _, g := range append(slices.Clone(c.Groups()), rest) {
		title := "\n" + g.Title + "\n"
		for _, sub := range c.Commands() {
			if sub.GroupID == g.ID && (sub.IsAvailableCommand() || sub.Name() == "help") {
				fmt.Fprintf(b, "%s  %-*s %s\n", title, sub.NamePadding(), sub.Name(), sub.Short)
				title = ""
			}
		}
	}
}

// arrangeFlags puts each of a command's flags either among the usual ones or into one group. If no
// flags are named as usual, those without a group are, so a new flag is never missing.
func arrangeFlags(names, usual []string, groups []FlagGroup) ([]string, []FlagGroup) {
	left := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "help" })
	take := func(wanted []string) (taken []string) {
		for _, name := range wanted {
			if i := slices.Index(left, name); i >= 0 {
				taken, left = append(taken, name), slices.Delete(left, i, i+1)
			}
		}
		return taken
	}

	usual = take(usual)
	var arranged []FlagGroup
	for _, g := range groups {
		arranged = append(arranged, FlagGroup{g.Title, take(g.Names)})
	}

	connection := FlagGroup{"Connection Flags", take([]string{"wait", "accept-new", "max-staleness"})}
	if len(usual) == 0 {
		return left, append(arranged, connection)
	}
	return usual, append(arranged, FlagGroup{"Other Flags", left}, connection)
}

// writeFlags lists a group's flags, without the padding that only other groups need.
func writeFlags(b *strings.Builder, g FlagGroup, lines map[string]flagLine) {
	if len(g.Names) == 0 {
		return
	}

	width := 0
	for _, name := range g.Names {
		width = max(width, len(lines[name].flag))
	}

	fmt.Fprintf(b, "\n%s:\n", g.Title)
	for _, name := range g.Names {
		fmt.Fprintf(b, "%-*s   %s\n", width, lines[name].flag, lines[name].usage)
	}
}

// wrapFlags returns the names of flags on indented lines.
func wrapFlags(names []string) string {
	text := ""
	line := " "
	for _, name := range names {
		if len(line)+len(" --")+len(name) > helpColumns {
			text += line + "\n"
			line = " "
		}
		line += " --" + name
	}

	return text + line + "\n"
}

// flagLine has the two columns of a flag's line in the help.
type flagLine struct{ flag, usage string }

// flagLines splits cobra's listing of flags, which has one line per flag. It returns the flag names
// in order and each flag's line.
func flagLines(usages string) (names []string, lines map[string]flagLine) {
	lines = make(map[string]flagLine)
	for line := range strings.Lines(usages) {
		short, rest, _ := strings.Cut(line, "--")
		flag, usage, _ := strings.Cut(rest, "   ")
		name := flag[:strings.IndexAny(flag+" ", " [")]
		names = append(names, name)
		lines[name] = flagLine{short + "--" + flag, strings.TrimSpace(usage)}
	}
	return names, lines
}

// refuseUnknown makes a command that only holds others show its help, and refuse an unknown
// subcommand. cobra would show the help for that too, and report success.
func refuseUnknown(c *cobra.Command) {
	for _, sub := range c.Commands() {
		refuseUnknown(sub)
	}

	if c.Runnable() {
		return
	}

	c.Args = cobra.ArbitraryArgs
	c.SuggestionsMinimumDistance = 2 // letters between what was typed and what is suggested
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			return c.Help()
		}
		hint := ""
		if near := c.SuggestionsFor(args[0]); len(near) > 0 {
			hint = fmt.Sprintf("; did you mean %q?", near[0])
		}
		return usage.Errorf("unknown command %.40q for `%s`, see `%s --help`%s", args[0], c.CommandPath(),
			c.CommandPath(), hint)
	}
}

// usageArgs makes errors about arguments usage errors, so that they exit with 2.
func usageArgs(c *cobra.Command) {
	if check := c.Args; check != nil {
		c.Args = func(c *cobra.Command, args []string) error {
			if err := check(c, args); err != nil {
				return usage.Errorf("%w; see `%s --help`", err, c.CommandPath())
			}
			return nil
		}
	}
	for _, sub := range c.Commands() {
		usageArgs(sub)
	}
}
