package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// NoticeLine writes one line to standard error, unless it is empty or --quiet is set. The text may
// be foreign, since it passes through [display.Plain].
func (env *Env) NoticeLine(text string) error {
	if env.Quiet || text == "" {
		return nil
	}
	if _, err := fmt.Fprintln(env.Err, display.Plain(text)); err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}

// Note is like [Env.NoticeLine], but ignores errors and writes the text as it is, so that it can
// have several lines.
func (env *Env) Note(text string) {
	if text != "" && !env.Quiet {
		fmt.Fprintln(env.Err, text)
	}
}

// NoticeIgnored tells on standard error that a Brain's texts are damaged.
func (env *Env) NoticeIgnored(words about.Words) error { return env.NoticeLine(words.Problem) }

// NoticeTable says how a table was read, and which of its columns the Brain does not get.
func (env *Env) NoticeTable(table *client.Rows) error {
	var lines []string
	for _, warning := range table.Warnings {
		lines = append(lines, "warning: "+warning)
	}

	if table.Encoding != "" {
		lines = append(lines, EncodingLine("the table", table.Encoding))
	}
	if len(table.Sheets) > 1 {
		lines = append(lines, fmt.Sprintf("read the sheet %q; --sheet chooses among %s", table.Sheet,
			ingest.List(table.Sheets)))
	}
	if table.Hidden > 0 {
		lines = append(lines, fmt.Sprintf("rows that the sheet hides are included: %d", table.Hidden))
	}

	if table.Fractions != nil {
		lines = append(lines, "percentages are read as fractions, 12.5% as 0.125, in: "+
			strings.Join(table.Fractions, ", "))
	}

	unnamed := func(name string) bool { return name == "" }
	if named := slices.DeleteFunc(slices.Clone(table.Ignored), unnamed); len(named) > 0 {
		lines = append(lines, "columns that stay on this machine: "+strings.Join(named, ", "))
	}
	if len(table.Unassigned) > 0 {
		lines = append(lines, "fields without a column: "+ingest.List(table.Unassigned)+
			"; assign one with --column FIELD=COLUMN, or every row is answered without them")
	}

	for _, line := range lines {
		if err := env.NoticeLine(line); err != nil {
			return err
		}
	}

	return nil
}

// EncodingLine returns the notice that a file was read in a legacy encoding.
func EncodingLine(what, encoding string) string {
	return fmt.Sprintf("read %s as %s; if characters look wrong, set --encoding", what, encoding)
}

// NoticePlaintext tells on standard error what leaves the machine in clear.
func (env *Env) NoticePlaintext(what []string) error {
	text := "no part of the request is sent in plaintext"
	if len(what) > 0 {
		text = "sent in plaintext: " + strings.Join(what, ", ")
	}
	if _, err := fmt.Fprintln(env.Err, text); err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}

// ShowPublicFields tells, before anything is sent, what of every row will leave the machine
// in clear.
func (env *Env) ShowPublicFields(conn *Conn, brain *client.Brain) error {
	if env.Quiet {
		return nil
	}
	var names []string
	for _, f := range brain.Manifest().PublicFields() {
		names = append(names, f.Name)
	}
	conn.Progress.Done()
	return env.NoticePlaintext(names)
}

// pathBytesMax bounds what is taken for the name of a file.
const pathBytesMax = 4096

// NoticeFile suggests @FILE if the first argument, which is taken as a text, is the name of a file.
func (env *Env) NoticeFile(args []string) error {
	if len(args) == 0 || env.Quiet || len(args[0]) > pathBytesMax {
		return nil
	}
	if info, err := os.Stat(args[0]); err != nil || !info.Mode().IsRegular() {
		return nil //nolint:nilerr // then it is a text
	}
	name := display.Plain(args[0])
	return env.NoticeLine(fmt.Sprintf("%q is a file; to ask about its contents, use %s", name,
		display.ShellQuote("@"+name)))
}
