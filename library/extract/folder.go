package extract

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/library"
)

// FileBytesMax bounds a document's file.
const FileBytesMax = 64 << 20

// reader reads the files of one folder.
type reader struct {
	options *Options
	root    *os.Root
	found   *Found
	filter  *filter
	// prefix is put before the paths of files.
	prefix string
	// seen has the first file of each text.
	seen map[abi.Digest]*original
}

// Read reads single files and all documents in directories, in name order. It never fails because
// of a document: [Found] lists the skipped files. With several directories, file paths begin with
// the directory's name.
//
// It skips drafts, private comments, node_modules and the files that git ignores. A path that is
// the only element of from is read even if git ignores it.
func Read(ctx context.Context, from []string, progress func(done, total int)) (*Found, error) {
	return ReadWith(ctx, from, Options{Progress: progress})
}

// ReadWith is like [Read], with options.
func ReadWith(ctx context.Context, from []string, o Options) (*Found, error) {
	excludes, err := parseExcludes(o.Exclude)
	if err = cmp.Or(err, ingest.CheckEncoding(o.Encoding)); err != nil {
		return nil, err
	}
	found, seen := &Found{}, map[abi.Digest]*original{}
	for _, path := range from {
		r := &reader{options: &o, found: found, seen: seen}
		r.filter = &filter{all: o.All, excludes: excludes}
		if err := r.readAll(ctx, path, len(from) == 1); err != nil {
			return nil, err
		}
	}
	for _, first := range seen {
		first.nameCopies(found.Passages)
	}
	slices.SortStableFunc(found.Unread, func(a, b Unread) int {
		return strings.Compare(a.File, b.File)
	})
	for _, e := range excludes {
		if !e.used {
			found.UnusedExcludes = append(found.UnusedExcludes, e.pattern)
		}
	}
	return found, nil
}

// readAll reads a folder or a file.
func (r *reader) readAll(ctx context.Context, from string, only bool) error {
	info, err := os.Stat(from)
	if err != nil {
		return fmt.Errorf("read documents: %w", err)
	}
	folder, name := from, "."
	if !info.IsDir() {
		folder, name = filepath.Dir(from), filepath.Base(from)
	} else if !only {
		r.prefix = filepath.Base(from) + "/"
	}
	if r.root, err = os.OpenRoot(folder); err != nil {
		return fmt.Errorf("open the document directory: %w", err)
	}
	defer func() { _ = r.root.Close() }()
	if err := r.filter.open(folder, only); err != nil {
		return err
	}
	files := []string{name}
	// A shell expands "notes/*" to private files too, so each of several paths is checked.
	err = cmp.Or(r.filter.check(name, info.IsDir()), r.filter.checkTyped(from, info.IsDir()))
	if err != nil && !only {
		r.leaveOut(strings.TrimSuffix(name, "."), err)
		return nil
	}
	if info.IsDir() {
		files = r.list()
	}
	for i, name := range files {
		if r.options.Progress != nil {
			r.options.Progress(i, len(files))
		}
		if err := r.read(ctx, name); err != nil {
			r.leaveOut(name, err)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) leaveOut(name string, err error) {
	u := Unread{File: r.source(name), Reason: cause(err), Code: CodeOther}
	if s, ok := errors.AsType[*SkipError](err); ok {
		u.Code = s.Code
	}
	r.found.Unread = append(r.found.Unread, u)
}

// source returns a path as passages have it: one that can be printed.
func (r *reader) source(name string) string {
	return abi.Printable(ingest.Normal(r.prefix+name), library.LabelBytesMax-len("…"))
}

// list returns the files that may be documents.
func (r *reader) list() []string {
	var files []string
	_ = fs.WalkDir(r.root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			err = fmt.Errorf("it cannot be opened: %s", cause(err))
		case name == ".":
			return nil
		case isHidden(e):
			return skipEntry(e)
		default:
			err = r.visit(name, e)
		}
		if err != nil {
			if e != nil && e.IsDir() {
				name += "/"
			}
			r.leaveOut(name, err)
			return skipEntry(e)
		}
		if e.Type().IsRegular() {
			files = append(files, name)
		}
		return nil
	})
	// Some systems write accents in names apart, and would have another order.
	slices.SortFunc(files, func(a, b string) int {
		return cmp.Or(strings.Compare(r.source(a), r.source(b)), strings.Compare(a, b))
	})
	return files
}

// visit returns the reason for skipping an entry of a directory, or nil.
func (r *reader) visit(name string, e fs.DirEntry) error {
	if err := r.filter.check(name, e.IsDir()); err != nil {
		return err
	}
	switch {
	case e.Type()&fs.ModeSymlink != 0:
		// The target of a link inside the folder is read under its own name.
		if _, err := r.root.Stat(name); err != nil {
			return errors.New("it is a broken link, or leads out of the directory: copy the file here")
		}
	case e.IsDir():
		return r.filter.enter(name)
	case !e.Type().IsRegular():
		return errors.New("it is not a regular file")
	}
	return nil
}

// isHidden reports whether an entry is hidden, a lock file of Word, or the data of Go tests.
func isHidden(e fs.DirEntry) bool {
	name := e.Name()
	return name[0] == '.' || strings.HasPrefix(name, "~$") || e.IsDir() && name == "testdata"
}

func skipEntry(e fs.DirEntry) error {
	if e != nil && e.IsDir() {
		return fs.SkipDir
	}
	return nil
}
