package extract

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/library"
)

// Options configure [ReadWith]. The zero value reads as [Read] does.
type Options struct {
	// All also reads drafts, private comments, node_modules and files that git ignores.
	All bool
	// Exclude lists patterns, in the syntax of .gitignore, for files and directories to skip. A
	// pattern may be relative to a directory that is read, or begin with that directory's path.
	Exclude []string
	// Encoding names the encoding of text files that are not Unicode. If empty, it is detected.
	Encoding string
	// PDF extracts the text of a PDF file. If nil, PDF files are skipped.
	PDF func(ctx context.Context, raw []byte) (*Paged, error)
	// Progress, if not nil, is called before each file.
	Progress func(done, total int)
}

// Validate checks the patterns and the name of the encoding.
func (o Options) Validate() error {
	_, err := parseExcludes(o.Exclude)
	return cmp.Or(err, ingest.CheckEncoding(o.Encoding))
}

// Paged is the text of a document with numbered pages.
type Paged struct {
	Title  string
	Blocks []Block
	// UnreadPages lists the pages that are scanned or damaged.
	UnreadPages []int
	// UnreadParts counts the pictures and form fields that have a remark in place of their text.
	UnreadParts int
	// MergedCells counts the table cells that are marked as spanning several rows or columns.
	MergedCells int
}

// Block is a heading, a paragraph or a table.
type Block struct {
	// Page counts from 1.
	Page int
	// Level is that of a heading, from 1, and 0 for other blocks.
	Level int
	// Table reports that each line of Text is a row, and that the first is the header.
	Table bool
	Text  string
}

// Found is the result of [Read].
type Found struct {
	Passages []library.Passage
	// Documents counts the files that were read.
	Documents int
	// Files describes them, in the order of their passages.
	Files []File
	// Unread are the files that were skipped.
	Unread []Unread
	// UnusedExcludes are the patterns of [Options.Exclude] that matched no file.
	UnusedExcludes []string
}

// File is a file that was read.
type File struct {
	// Name is its path with slashes, as [library.Passage] has it.
	Name     string `json:"file"`
	Passages int    `json:"passages"`
	// Encoding is set if the file is in a legacy encoding that it does not declare.
	Encoding string `json:"encoding,omitempty"`
	// PrivateComments counts the comments between "%%" that were left out.
	PrivateComments int `json:"private_comments,omitempty"`
	// UnreadPages lists the pages that are scanned or damaged.
	UnreadPages []int `json:"unread_pages,omitempty"`
	// UnreadCharacters counts the symbols of unknown meaning, and UnreadParts the charts, diagrams,
	// pictures, form fields and embedded files. The text has U+FFFD or a remark in their place.
	UnreadCharacters int `json:"unread_characters,omitempty"`
	UnreadParts      int `json:"unread_parts,omitempty"`
	// MergedCells counts the cells of PDF tables that seem to span several rows or columns. The text
	// of each appears only once, with a remark.
	MergedCells int `json:"merged_cells,omitempty"`
}

// Unread is a file or directory that was skipped.
type Unread struct {
	// File is its path with slashes, as [library.Passage] has it.
	File string `json:"file"`
	// Reason gives the cause and a fix.
	Reason string `json:"reason"`
	// Code classifies the reason. It is one of [Codes].
	Code string `json:"code"`
}

// Values of [Unread.Code]. [Options.All] reads the files of the first three.
const (
	CodeIgnored     = "ignored"
	CodeDraft       = "draft"
	CodeDependency  = "dependency"
	CodeExcluded    = "excluded"
	CodeUnsupported = "unsupported"
	CodeScanned     = "scanned"
	CodeEncrypted   = "encrypted"
	CodeDamaged     = "damaged"
	CodeTooLarge    = "too-large"
	CodeDuplicate   = "duplicate"
	CodeEmpty       = "empty"
	CodeOther       = "other"
)

// Codes returns all values of [Unread.Code].
func Codes() []string {
	return []string{
		CodeIgnored, CodeDraft, CodeDependency, CodeExcluded, CodeUnsupported, CodeScanned,
		CodeEncrypted, CodeDamaged, CodeTooLarge, CodeDuplicate, CodeEmpty, CodeOther,
	}
}

// SkipError is the reason for skipping a file, with its code. [Options.PDF] may return one.
type SkipError struct {
	Code, Reason string
}

func (e *SkipError) Error() string { return e.Reason }

func skip(code, format string, args ...any) error {
	return &SkipError{Code: code, Reason: fmt.Sprintf(format, args...)}
}

// errDraft is returned for a document that is marked as unpublished.
var errDraft = skip(CodeDraft, "it is a draft")

// errTooLarge is returned when a document would take too much memory.
var errTooLarge = skip(CodeTooLarge, "it has too much text or markup: divide it")

// cause returns the text of an error without the path, which is printed beside it.
func cause(err error) string {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = p.Err
	}
	return err.Error()
}
