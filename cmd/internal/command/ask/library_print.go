package ask

import (
	"fmt"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// shownWhole is how many passages are printed with all that they say.
const shownWhole = 3

// noticePrompt says if the writer of an answer did not get all passages.
func noticePrompt(env *cli.Env, a *gateway.Written, passages int) error {
	switch {
	case a != nil && a.LeftOut > 0:
		return env.NoticeLine(fmt.Sprintf("  the model read the best %d of %d passages; raise "+
			"--prompt-bytes for more", passages-a.LeftOut, passages))
	case a != nil && a.Truncated:
		return env.NoticeLine("  the Brain read only the first passages")
	default:
		return nil
	}
}

// writtenText returns the answer as a paragraph, with a mark if it was cut.
func writtenText(a *gateway.Written) string {
	if a.Cut {
		return a.Text + "\n[cut off: the model stopped before the end of its answer]\n\n"
	}
	return a.Text + "\n\n"
}

// printFound prints an answer, if one was written, the passages, and how they were found.
func printFound(env *cli.Env, f *client.Found, answer *gateway.Written, learned string) error {
	if f.QuestionTruncated {
		if err := env.NoticeLine(truncatedLine); err != nil {
			return err
		}
	}
	if env.Brief() {
		return env.Printf("%s", briefFound(f, answer, allowsBold()))
	}

	if f.NoFit && len(f.Passages) > 0 {
		if err := env.NoticeLine(noFitLine); err != nil {
			return err
		}
	}

	var b strings.Builder
	if answer != nil {
		b.WriteString(writtenText(answer))
	}
	if len(f.Passages) == 0 {
		b.WriteString("nothing was found\n")
	}

	for i, p := range f.Passages {
		b.WriteString(sourceLine(i, p))
		if env.Verbose {
			fmt.Fprintf(&b, "     score %.2f\n%s", p.Score, matchedLine(p))
		}
		if env.Verbose || i < shownWhole && answer == nil {
			b.WriteString(indent(p.Text))
		}
	}

	fmt.Fprintf(&b, "  %s\n%s", searched(f), refusedLines(f))
	fmt.Fprintf(&b, "  the nodes learned: %s; sent %s, received %s\n", learned,
		display.Kilobytes(f.Traffic.Sent), display.Kilobytes(f.Traffic.Received))
	return env.Printf("%s", b.String())
}

// sourceLine names the passage with index i.
func sourceLine(i int, p client.Passage) string {
	if p.Place != "" {
		p.Title += ", " + p.Place
	}
	return fmt.Sprintf("%3d  %s (%s)\n", i+1, p.Title, p.Source)
}

// indent returns a text as lines below its source.
func indent(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text + "\n") {
		b.WriteString(strings.TrimRight("     "+line, " \n") + "\n")
	}
	return b.String()
}

// refusedLines warns of rows that failed their check.
func refusedLines(f *client.Found) string {
	if f.RowsRefused == 0 {
		return ""
	}
	return fmt.Sprintf("  left out: %s that %s has changed or damaged.\n  To ask the same "+
		"again can tell that node what you asked about\n", display.Counted(f.RowsRefused, "row"),
		f.RowsFrom.URL)
}

// searched says what was searched, and on whose word.
func searched(f *client.Found) string {
	date := time.UnixMilli(f.PublishedMS).Format("2 January 2006")
	text := fmt.Sprintf("searched all %d passages of %s", f.Searched, date)
	what := "answer"
	if f.Way == client.LibraryDownloaded {
		text += " on this machine"
		what = "texts"
	}
	if len(f.Signed) > 1 {
		return fmt.Sprintf("%s; %d nodes signed the same %s", text, len(f.Signed), what)
	}

	return fmt.Sprintf("%s; one node's word: %s", text, display.Plain(f.Alone))
}
