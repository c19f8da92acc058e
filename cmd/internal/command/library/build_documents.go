package library

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/library/documents"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
)

const readLong = `Build packs the documents in the given directories into one library file.
It reads PDF, DOCX, Markdown, MDX, reStructuredText, HTML, plain text and Go
doc comments, and names the files that it leaves out, with the reason.

Every client of a library can read all of it, so check the files with --list.
Build leaves out hidden files, drafts, %% private comments %%, node_modules and
the files that git ignores. The same texts and encoder produce the same file.`

// namedFilesMax is how many files a line of the short report names.
const namedFilesMax = 5

// documentReader reads the documents for "library build" and reports on them.
type documentReader struct {
	env     *cli.Env
	list    bool
	options extract.Options
}

// readReport holds the JSON fields that describe the documents.
type readReport struct {
	Files          []extract.File   `json:"files"`
	Unread         []extract.Unread `json:"unread"`
	UnusedExcludes []string         `json:"unused_excludes,omitempty"`
}

func newReadReport(found *extract.Found) readReport {
	return readReport{
		Files:          append([]extract.File{}, found.Files...),
		Unread:         append([]extract.Unread{}, found.Unread...),
		UnusedExcludes: found.UnusedExcludes,
	}
}

func (r *documentReader) addFlags(c *cobra.Command) {
	f := c.Flags()
	f.BoolVar(&r.list, "list", false, "list the files that would go in, and build nothing")
	f.StringArrayVar(&r.options.Exclude, "exclude", nil,
		"leave out files that match a `pattern`, as in .gitignore (repeatable)")
	f.BoolVar(&r.options.All, "all", false,
		"include drafts, private comments, node_modules and git-ignored files")
	f.StringVar(&r.options.Encoding, "encoding", "",
		"`name` of the encoding of files that are not Unicode (default: detect)")
}

func (r *documentReader) read(
	ctx context.Context, from []string, p *cli.Progress,
) (*extract.Found, error) {
	o := r.options
	if err := o.Validate(); err != nil {
		return nil, usage.Errorf("%v", err)
	}
	o.Progress = func(done, total int) { p.Steps(done, total, "read") }
	return documents.Read(ctx, from, o)
}

// printList reads the documents and prints the full report.
func (r *documentReader) printList(ctx context.Context, from []string) error {
	p := cli.NewProgress(r.env)
	found, err := r.read(ctx, from, p)
	p.Done()
	if err != nil {
		return err
	}
	if r.env.JSON {
		return r.env.PrintJSON(newReadReport(found))
	}

	return r.printReport(found)
}

// emptyError prints the skipped files and returns the error for directories without any text.
func (r *documentReader) emptyError(found *extract.Found, from []string) error {
	return errors.Join(r.printReport(found), fmt.Errorf("%w in %s: supported files end in %s",
		library.ErrEmpty, strings.Join(from, ", "), strings.Join(documents.Extensions(), ", ")))
}

// printReport names the files that were read and those that were left out: all of them with --list,
// and otherwise a few for each reason.
func (r *documentReader) printReport(found *extract.Found) error {
	if r.env.JSON {
		return nil
	}

	var out strings.Builder
	var names []string
	var notices, skipped fileGroups
	offerAll := false
	for _, f := range found.Files {
		names = append(names, f.Name)
		for _, notice := range noticesOf(f) {
			notices.add(f.Name, notice)
		}
		offerAll = offerAll || f.PrivateComments > 0
	}

	if r.list {
		fmt.Fprintf(&out, "read %s:\n", display.Counted(len(names), "file"))
		for _, f := range found.Files {
			fmt.Fprintf(&out, "  %s: %s\n", display.Plain(f.Name),
				strings.Join(append([]string{display.Counted(f.Passages, "passage")}, noticesOf(f)...), "; "))
		}
	} else if len(names) > 0 {
		fmt.Fprintf(&out, "read %s\n", someNames(names))
		notices.write(&out)
	}

	if len(found.Unread) > 0 {
		out.WriteString("left out:\n")
	}

	for _, u := range found.Unread {
		if r.list {
			fmt.Fprintf(&out, "  %s: %s\n", display.Plain(u.File), display.Plain(u.Reason))
		} else {
			skipped.add(u.File, u.Reason)
		}
		offerAll = offerAll || u.Code == extract.CodeIgnored || u.Code == extract.CodeDraft ||
			u.Code == extract.CodeDependency
	}

	skipped.write(&out)
	for _, pattern := range found.UnusedExcludes {
		fmt.Fprintf(&out, "--exclude %q matched no file\n", pattern)
	}

	if offerAll {
		out.WriteString("--all includes drafts, private comments, node_modules and ignored files\n")
	}
	return r.env.Printf("%s", out.String())
}

// noticesOf describes the guesses and omissions in a file that was read.
func noticesOf(f extract.File) []string {
	var notices []string
	if f.Encoding != "" {
		notices = append(notices, "read as "+f.Encoding+" (--encoding overrides this)")
	}
	if f.PrivateComments > 0 {
		notices = append(notices, "left out "+display.Counted(f.PrivateComments, "private comment"))
	}
	if f.UnreadCharacters > 0 {
		notices = append(notices, "marked "+display.Counted(f.UnreadCharacters, "unknown symbol")+
			" as \ufffd")
	}

	if f.UnreadParts > 0 {
		notices = append(notices, "left out "+display.Counted(f.UnreadParts, "embedded part")+
			", such as a chart or picture (save a Word file as PDF; run OCR on a PDF)")
	}
	if f.MergedCells > 0 {
		notices = append(notices, "marked "+display.Counted(f.MergedCells, "merged cell")+
			", whose tables may be misread (use the Word file if there is one)")
	}

	if n := len(f.UnreadPages); n > 0 {
		var pages []string
		for _, page := range f.UnreadPages[:min(n, namedFilesMax)] {
			pages = append(pages, strconv.Itoa(page))
		}
		if n > namedFilesMax {
			pages = append(pages, "…")
		}
		notices = append(notices, fmt.Sprintf("left out %s without readable text (%s)",
			display.Counted(n, "page"), strings.Join(pages, ", ")))
	}

	return notices
}

// fileGroups collects files by a remark about them, in the order of first use.
type fileGroups struct {
	remarks []string
	files   map[string][]string
}

func (g *fileGroups) add(file, remark string) {
	if g.files == nil {
		g.files = map[string][]string{}
	}
	if g.files[remark] == nil {
		g.remarks = append(g.remarks, remark)
	}
	g.files[remark] = append(g.files[remark], file)
}

func (g *fileGroups) write(out *strings.Builder) {
	const remarksMax = 20
	for _, remark := range g.remarks[:min(len(g.remarks), remarksMax)] {
		fmt.Fprintf(out, "  %s: %s\n", someNames(g.files[remark]), display.Plain(remark))
	}
	if len(g.remarks) > remarksMax {
		out.WriteString("  and others (--list names all)\n")
	}
}

// someNames joins the first few names, and counts the rest.
func someNames(names []string) string {
	text := display.Plain(strings.Join(names[:min(len(names), namedFilesMax)], ", "))
	if more := len(names) - namedFilesMax; more > 0 {
		text += fmt.Sprintf(" and %d more (--list names all)", more)
	}
	return text
}
