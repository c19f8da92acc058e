package ask

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// shownWhole is how many passages are printed with all that they say.
const shownWhole = 3

// libraryFlags are the flags of ask that are for libraries only.
type libraryFlags struct {
	client.LibraryOptions

	answer cli.WriterFlags
}

func (f *libraryFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.NoDownload, "no-download", false,
		"always search on the nodes; never download the texts")
	c.Flags().BoolVar(&f.OneNode, "one-node", false,
		"accept one node's signature for a sealed Brain, list or library")
	f.answer.Add(c)
}

// libraryOnly and brainOnly are the names of the flags that mean nothing to the other.
func libraryOnly() []string {
	return []string{"no-download", "answer-with", "model", "prompt-bytes", "answer-elsewhere"}
}

func brainOnly() []string {
	return []string{
		"key", "region", "guest-time", "attest", "ignore", "decimal", "detach", "csv", "row",
		"allow-development-setup", "local", "column", "sheet", "strict",
	}
}

// refuseFlags refuses flags that do not belong to what the name turned out to be.
func refuseFlags(c *cobra.Command, names []string, name, is, belong string) error {
	for _, flag := range names {
		if c.Flags().Changed(flag) {
			return usage.Errorf("%s is %s, but --%s applies only to %s", display.Plain(name), is, flag,
				belong)
		}
	}
	return nil
}

// neither returns why a name cannot be asked that no Brain has.
func neither(notBrain, notLibrary error) error {
	var brain, library *client.RPCError
	if !errors.As(notBrain, &brain) || !errors.As(notLibrary, &library) {
		return notLibrary
	}
	switch {
	case library.Code == connect.CodeUnimplemented: // the node knows Brains only
		return notBrain
	case library.Reason == "unknown_library":
		both := *brain
		both.Message += ", nor a library or seal of that name"
		both.Fix = "List Brains, libraries and seals with `cerberus brains`"
		return &both
	default:
		return notLibrary
	}
}

// askLibrary asks the library that args name; notBrain is why there is no Brain to ask.
func askLibrary(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, args []string, r input.Source, f *askFlags,
	write rag.Writer,
	notBrain error,
) error {
	// The other flags do not apply to a Brain that writes the answer.
	if err := env.SetGateway(conn, client.OpenOptions{Payment: f.Payment}); err != nil {
		return err
	}

	ctx := c.Context()
	var closeErr error
	question, misuse := libraryQuestion(c, args, r)
	q := gateway.Query{
		Library: args[0], Question: question, Options: f.library.LibraryOptions, Writer: write,
		OnWrite:       func() { conn.Progress.Event(client.Event{Phase: "writing the answer"}) },
		AfterLastCall: func() { closeErr = conn.Shutdown(ctx) },
	}

	if misuse != nil {
		if _, err := conn.Gateway.OpenLibrary(ctx, q); err != nil {
			return neither(notBrain, err)
		}
		return misuse
	}

	found, err := conn.Gateway.Search(ctx, q)
	if found == nil {
		return neither(notBrain, err)
	}

	err = errors.Join(err, closeErr)
	conn.Progress.Done()
	// The passages are printed even if the writer failed, since nodes would notice a retry.
	if env.JSON {
		return errors.Join(err, env.PrintJSON(found))
	}

	return errors.Join(err, printFound(env, found.Found, found.Answer, found.Learned),
		noticePrompt(env, found.Answer, len(found.Passages)))
}

// libraryQuestion returns the question of a command, or its usage error if args[0] is a library.
func libraryQuestion(c *cobra.Command, args []string, r input.Source) (string, error) {
	if err := cmp.Or(refuseFlags(c, brainOnly(), args[0], "a library", "Brains"),
		refuseFlags(c, listOnly(), args[0], "a library", "sealed lists"),
		cli.OneRequest(args)); err != nil {
		return "", err
	}
	question, err := ingest.Text(r.Bytes)
	if err != nil {
		return "", usage.Errorf("read the question: %w", err)
	}
	return strings.TrimSpace(question), nil
}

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
		text = text + " on this machine"
		what = "texts"
	}
	if len(f.Signed) > 1 {
		return fmt.Sprintf("%s; %d nodes signed the same %s", text, len(f.Signed), what)
	}

	return fmt.Sprintf("%s; one node's word: %s", text, display.Plain(f.Alone))
}
