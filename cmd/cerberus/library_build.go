package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
)

const libraryBuildLong = libraryReadLong + `

Rebuild when the texts change. The file gets the next serial number, by which
clients recognise a newer version.`

// libraryFileEnd is how the names of collections end.
const libraryFileEnd = ".library"

// libraryBuild has the flags of the command.
type libraryBuild struct {
	g         *globals
	name, out string
	serial    uint64
	reader    documentReader
}

// builtLibrary is what the command prints as JSON.
type builtLibrary struct {
	File      string `json:"file"`
	Bytes     int64  `json:"bytes"`
	Name      string `json:"name"`
	Serial    uint64 `json:"serial"`
	Digest    string `json:"digest"`
	Changed   bool   `json:"changed"`
	Documents int    `json:"documents"`
	Passages  int    `json:"passages"`
	TextBytes int    `json:"text_bytes"`
	readReport
}

func newLibraryBuild(g *globals) *cobra.Command {
	b := &libraryBuild{g: g, reader: documentReader{g: g}}
	c := &cobra.Command{
		Use:   "build DOCS…",
		Short: "Build a library from directories of documents",
		Long:  libraryBuildLong,
		Example: "  cerberus library build handbook/\n" +
			"  cerberus library build \"$(go env GOROOT)/src\" \"$(go env GOROOT)/doc\" --name go",
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return b.run(c.Context(), args) },
	}
	c.Flags().StringVar(&b.name, "name", "",
		"name of the library (default: the first directory's name)")
	c.Flags().StringVarP(&b.out, "out", "o", "", "output file (default: NAME.library)")
	c.Flags().Uint64Var(&b.serial, "serial", 0,
		"serial number (default: the existing file's, plus 1 if the texts changed)")
	b.reader.addFlags(c)
	return c
}

func (b *libraryBuild) run(ctx context.Context, from []string) error {
	if b.reader.list {
		return b.reader.printList(ctx, from)
	}
	if err := b.complete(from[0]); err != nil {
		return err
	}
	before, err := libraryAt(b.out)
	if err != nil {
		return err
	}
	p := newProgress(b.g)
	defer p.done()
	found, err := b.reader.read(ctx, from, p)
	if err != nil {
		return err
	}
	o := library.Options{Name: b.name, Serial: b.serial, Progress: p.steps}
	if before != nil && b.serial == 0 {
		o.Serial = before.Serial
	}
	c, err := library.Build(ctx, found.Passages, o)
	if errors.Is(err, library.ErrEmpty) {
		p.done()
		return b.reader.emptyError(found, from)
	}
	if err != nil {
		return fmt.Errorf("build library: %w", err)
	}
	changed := before == nil || before.Digest() != c.Header.Digest()
	if changed && before != nil && b.serial == 0 {
		c.Header.Serial++
	}
	bytes, err := writeLibrary(b.out, c)
	if err != nil {
		return err
	}
	p.done()
	return b.print(c.Header, found, bytes, changed)
}

// complete finds name and file where no flags say them.
func (b *libraryBuild) complete(folder string) error {
	if b.name == "" {
		path, err := filepath.Abs(folder)
		if err != nil {
			return fmt.Errorf("resolve document directory: %w", err)
		}
		b.name = strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
	}
	if !abi.ValidName(b.name) {
		return usagef("invalid library name %.80q: set --name to at most %d letters, digits, \"_\", "+
			"\"-\", \".\" and inner spaces", b.name, abi.NameBytesMax)
	}
	if b.out == "" {
		b.out = b.name + libraryFileEnd
	}
	return nil
}

// libraryAt returns the header of the library at a path, nil if nothing is there. It does not let
// other files be written over.
func libraryAt(path string) (*library.Header, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // there may be none
	}
	if err != nil {
		return nil, fmt.Errorf("open existing library: %w", err)
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("open existing library: %w", err)
	}
	c, err := library.OpenFile(f, info.Size())
	if err != nil {
		return nil, fmt.Errorf("%s exists and is not a library that this version can read; "+
			"choose another file with -o: %w", path, err)
	}
	return c.Header, nil
}

// writeLibrary puts a library in place of the one that is there, whole or not at all.
func writeLibrary(path string, c *library.Collection) (int64, error) {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.tmp")
	if err != nil {
		return 0, fmt.Errorf("write library: %w", err)
	}
	defer func() { _ = os.Remove(f.Name()) }() // nothing is there after the renaming
	bytes, err := c.WriteTo(f)
	if err == nil {
		err = f.Chmod(0o644) // it is for everybody
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return 0, fmt.Errorf("write library: %w", err)
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return 0, fmt.Errorf("write library: %w", err)
	}
	return bytes, nil
}

func (b *libraryBuild) print(
	h *library.Header, found *extract.Found, bytes int64, changed bool,
) error {
	if b.g.json {
		return b.g.printJSON(builtLibrary{
			File: b.out, Bytes: bytes, Name: h.Name, Serial: h.Serial, Digest: h.Digest().String(),
			Changed: changed, Documents: found.Documents, Passages: h.Passages,
			TextBytes: h.Rows * h.RowBytes, readReport: newReadReport(found),
		})
	}
	version := fmt.Sprintf("serial %d", h.Serial)
	if !changed {
		version += ", as before: the texts have not changed"
	}
	return errors.Join(
		b.g.printf("%s  %s\n  %s of %s; %s, the texts %s of it\n",
			plain(b.out), version, counted(h.Passages, "passage"), counted(found.Documents, "document"),
			megabytes(bytes), megabytes(int64(h.Rows*h.RowBytes))),
		b.reader.printReport(found),
		b.g.printf("let clients ask it: cerberus library publish %q\n", plain(b.out)))
}

// counted returns a number with the word for what it counts.
func counted(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}

func megabytes(bytes int64) string {
	if bytes < 1e6 {
		return kilobytes(bytes)
	}
	return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
}
