package extract

import (
	"context"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/library"
)

// input is a file that is being read.
type input struct {
	options *Options
	raw     []byte
	// report collects the notices about the file.
	report File
}

// formats returns the readers of documents, by file name extension. Go source and PDF are special.
func formats() map[string]func(*input) (*document, error) {
	return map[string]func(*input) (*document, error){
		".md": readMarkdown, ".markdown": readMarkdown, ".mdx": readMDX,
		".docx": readDOCX, ".rst": readRST, ".txt": readText, ".text": readText,
		".html": readHTML, ".htm": readHTML, ".xhtml": readHTML,
	}
}

// Extensions returns the file name extensions that [Read] supports, such as ".md".
func Extensions() []string {
	return append(slices.Sorted(maps.Keys(formats())), ".go")
}

// read adds the passages of a file, or returns the reason why there are none.
func (r *reader) read(ctx context.Context, name string) error {
	kind := strings.ToLower(path.Ext(name))
	if kind == ".go" && !documented(name) {
		return nil
	}
	in := &input{options: r.options, report: File{Name: r.source(name)}}
	documents, err := r.parse(ctx, in, name, kind)
	if err != nil {
		return err
	}
	var passages []library.Passage
	for _, d := range documents {
		digest := d.digest()
		if first := r.seen[digest]; first != nil && kind != ".go" && d.hasText() {
			return first.addCopy(in.report.Name)
		}
		if d.title == "" {
			d.title = label(strings.TrimSuffix(path.Base(name), path.Ext(name)))
		}

		from := len(r.found.Passages) + len(passages)
		passages = append(passages, d.passages(in.report.Name)...)
		to := len(r.found.Passages) + len(passages)
		r.seen[digest] = &original{name: in.report.Name, from: from, to: to}
	}
	switch {
	case len(passages) > 0:
		in.report.Passages = len(passages)
		r.found.Documents++
		r.found.Files = append(r.found.Files, in.report)
		r.found.Passages = append(r.found.Passages, passages...)
	case kind != ".go":
		return skip(CodeEmpty, "there is no text in it, apart from headings, navigation or comments")
	}
	return nil
}

// parse returns the documents in a file. Only Go source has several.
func (r *reader) parse(ctx context.Context, in *input, name, kind string) ([]*document, error) {
	read := formats()[kind]
	if kind == ".pdf" && r.options.PDF != nil {
		read = func(in *input) (*document, error) { return readPaged(ctx, in) }
	}
	if read == nil && kind != ".go" {
		return nil, unsupported(kind)
	}
	var err error
	if in.raw, err = r.content(name); err != nil {
		return nil, err
	}
	if kind == ".go" {
		return readGo(in.raw, name)
	}
	d, err := read(in)
	return []*document{d}, err
}

// content reads a file of the folder.
func (r *reader) content(name string) ([]byte, error) {
	f, err := r.root.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	raw, err := io.ReadAll(io.LimitReader(f, FileBytesMax+1))
	if err != nil {
		return nil, err
	}
	if len(raw) > FileBytesMax {
		return nil, skip(CodeTooLarge, "it is larger than %d MiB: divide it", FileBytesMax>>20)
	}
	return raw, nil
}

// readPaged reads a PDF file with the caller's extractor.
func readPaged(ctx context.Context, in *input) (*document, error) {
	paged, err := in.options.PDF(ctx, in.raw)
	if err != nil {
		return nil, err
	}
	in.report.UnreadPages, in.report.UnreadParts = paged.UnreadPages, paged.UnreadParts
	in.report.MergedCells = paged.MergedCells
	d := &document{title: label(paged.Title), named: true, keepsHeadings: true}
	for _, b := range paged.Blocks {
		in.report.UnreadCharacters += strings.Count(b.Text, "\ufffd")
		d.page = b.Page
		if n := len(d.sections); n > 0 && b.Level == 0 && d.sections[n-1].page != b.Page {
			if d.sections[n-1].blocks == nil { // a heading ended the previous page
				d.sections[n-1].page = b.Page
			} else {
				d.resume(d.path)
			}
		}
		switch {
		case b.Level > 0:
			d.begin(b.Level, b.Text)
		case b.Table:
			d.addTable(b.Text, 1)
		default:
			d.add(b.Text)
		}
	}
	d.keepHeading(nil)
	return d, nil
}

// documented reports whether others can use what a file of Go code has.
func documented(name string) bool {
	folders := strings.Split(path.Dir(name), "/")
	return !strings.HasSuffix(name, "_test.go") && !slices.Contains(folders, "internal") &&
		!slices.Contains(folders, "vendor")
}

// unsupported returns the reason for skipping a file of an unknown format.
func unsupported(kind string) error {
	switch kind {
	case ".pdf":
		return skip(CodeUnsupported, "this program has no PDF reader: use cerberus library build")
	case ".doc", ".odt", ".rtf", ".pages", ".epub", ".ppt", ".pptx", ".odp":
		return skip(CodeUnsupported, "this format is not supported: save it as DOCX or PDF")
	}
	return skip(CodeUnsupported, "it is not a supported kind of document")
}
