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

// Found is the result of [Read].
type Found struct {
	Passages []library.Passage
	// Documents counts the files that were read.
	Documents int
	// Unread are the files that were not.
	Unread []Unread
}

// Unread is a file or directory that was skipped.
type Unread struct {
	// File is its path with slashes, as [library.Passage] has it.
	File string `json:"file"`
	// Reason says why, and what to do.
	Reason string `json:"reason"`
}

// reader reads the files of one folder.
type reader struct {
	root  *os.Root
	found *Found
	// prefix is put before the paths of files.
	prefix string
	// seen has the first file of each text.
	seen map[abi.Digest]string
}

// Read reads single files and all documents in directories, in name order. It never fails because
// of a document: [Found] lists the skipped files. With several directories, file paths begin with
// the directory's name.
func Read(ctx context.Context, from []string, progress func(done, total int)) (*Found, error) {
	found, seen := &Found{}, map[abi.Digest]string{}
	for _, path := range from {
		r := &reader{found: found, seen: seen}
		if len(from) > 1 {
			r.prefix = filepath.Base(path) + "/"
		}
		if err := r.readAll(ctx, path, progress); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(found.Unread, func(a, b Unread) int {
		return strings.Compare(a.File, b.File)
	})
	return found, nil
}

// readAll reads a folder or a file.
func (r *reader) readAll(ctx context.Context, from string, progress func(done, total int)) error {
	info, err := os.Stat(from)
	if err != nil {
		return fmt.Errorf("read documents: %w", err)
	}
	folder := from
	if !info.IsDir() {
		folder, r.prefix = filepath.Dir(from), ""
	}
	if r.root, err = os.OpenRoot(folder); err != nil {
		return fmt.Errorf("open the document directory: %w", err)
	}
	defer func() { _ = r.root.Close() }()
	files := []string{filepath.Base(from)}
	if info.IsDir() {
		files = r.list()
	}
	for i, name := range files {
		if err := ctx.Err(); err != nil {
			return err
		}
		progress(i, len(files))
		r.read(name)
	}
	return nil
}

func (r *reader) leaveOut(name, reason string) {
	r.found.Unread = append(r.found.Unread, Unread{r.source(name), reason})
}

// source returns a path as passages have it: one that can be printed.
func (r *reader) source(name string) string {
	return abi.Printable(ingest.Normal(r.prefix+name), library.LabelBytesMax-len("…"))
}

// list returns the files that may be documents. What is hidden, and data of Go's tests, is none.
func (r *reader) list() []string {
	var files []string
	_ = fs.WalkDir(r.root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			r.leaveOut(name, "it cannot be opened: "+cause(err))
			if e != nil && e.IsDir() {
				return fs.SkipDir
			}
		case name == ".":
		case e.Name()[0] == '.', e.IsDir() && e.Name() == "testdata":
			if e.IsDir() {
				return fs.SkipDir
			}
		case e.Type()&fs.ModeSymlink != 0:
			// What a link inside the folder leads to is read where it is.
			if _, err := r.root.Stat(name); err != nil {
				r.leaveOut(name, "it is a broken link, or leads out of the directory: copy the file here")
			}
		case e.IsDir():
		case !e.Type().IsRegular():
			r.leaveOut(name, "it is not a regular file")
		default:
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

// cause returns an error without the path, which stands beside it.
func cause(err error) string {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = p.Err
	}
	return err.Error()
}
