package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
)

const libraryReadLong = `Build packs the documents in the given directories into one library file. It
reads Markdown, plain text, HTML and Go doc comments, and lists the files that
it could not read, with the reason. It skips hidden files and symbolic links
that lead outside a directory. The same texts always produce the same file.`

// documentReader reads the documents for "library build" and reports on them.
type documentReader struct {
	g    *globals
	list bool
}

// readReport holds the JSON fields that describe the documents.
type readReport struct {
	Unread []extract.Unread `json:"unread"`
}

func newReadReport(found *extract.Found) readReport {
	return readReport{Unread: append([]extract.Unread{}, found.Unread...)}
}

func (r *documentReader) addFlags(c *cobra.Command) {
	c.Flags().BoolVar(&r.list, "list", false, "list the documents without building a library")
}

func (r *documentReader) read(
	ctx context.Context, from []string, p *progress,
) (*extract.Found, error) {
	return extract.Read(ctx, from, func(done, total int) { p.steps(done, total, "read") })
}

// printList reads the documents and prints the report.
func (r *documentReader) printList(ctx context.Context, from []string) error {
	p := newProgress(r.g)
	found, err := r.read(ctx, from, p)
	p.done()
	if err != nil {
		return err
	}
	if r.g.json {
		return r.g.printJSON(newReadReport(found))
	}
	return errors.Join(r.g.printf("%s\n", counted(found.Documents, "document")),
		r.printReport(found))
}

// emptyError prints the skipped files and returns the error for directories without any text.
func (r *documentReader) emptyError(found *extract.Found, from []string) error {
	return errors.Join(r.printReport(found), fmt.Errorf(
		"%w in %s: only .md, .txt, .html and .go files are read", library.ErrEmpty,
		strings.Join(from, ", ")))
}

// printReport lists the skipped files by reason.
func (r *documentReader) printReport(found *extract.Found) error {
	unread := found.Unread
	const reasonsMax, filesMax = 20, 3
	var reasons []string
	files := map[string][]string{}
	for _, u := range unread {
		if files[u.Reason] == nil {
			reasons = append(reasons, u.Reason)
		}
		files[u.Reason] = append(files[u.Reason], u.File)
	}
	if len(unread) == 0 || r.g.json {
		return nil
	}
	err := r.g.printf("left out %s:\n", counted(len(unread), "file"))
	for i, reason := range reasons {
		if i == reasonsMax {
			return errors.Join(err, r.g.printf("  and others: --json names all\n"))
		}
		named := files[reason]
		more := ""
		if len(named) > filesMax {
			more = fmt.Sprintf(" and %d more", len(named)-filesMax)
			named = named[:filesMax]
		}
		err = errors.Join(err, r.g.printf("  %s%s: %s\n", plain(strings.Join(named, ", ")), more,
			plain(reason)))
	}
	return err
}
