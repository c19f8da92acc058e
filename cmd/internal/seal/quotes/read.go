package quotes

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// Is reports whether a path names a directory or the file of a quote, and so no table.
func Is(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() { // Reading would consume a pipe.
		return err == nil && info.IsDir()
	}

	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // Nothing was written.

	beginning := make([]byte, 32)
	n, _ := f.Read(beginning)
	return quote.Is(beginning[:n])
}

// Read returns the quote in a file. It does not verify it.
func Read(file string) (*client.Quote, error) {
	data, err := userfile.Read(file, int64(quote.BytesMax))
	if err != nil {
		return nil, err
	}

	q, err := client.ParseQuote(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", display.Plain(file), err)
	}
	return q, nil
}

// OpenModel returns the model of the quote in a file. It looks for the module in the client's
// store, in some further directories, beside the file, and in the record around it.
func OpenModel(
	ctx context.Context, c *client.Client, file string, q *client.Quote, dirs ...string,
) (*client.CommittedModel, error) {
	var sources []client.Source
	for _, dir := range append(dirs, filepath.Dir(file), filepath.Join(filepath.Dir(file), "..")) {
		sources = append(sources, client.DirSource(dir))
	}

	m, err := c.OpenQuoted(ctx, q, sources...)
	if errors.Is(err, client.ErrMissing) {
		return nil, usage.Errorf("%s needs its module: copy %x.wasm from the top of its record to %s",
			display.Plain(file), q.Module[:], display.Plain(filepath.Dir(file)))
	}
	return m, err
}

// Walk calls visit for the quote in a file, or for all quotes at any depth of a directory. They
// lack their answers, and are not verified. It follows links, and visits identical copies once.
func Walk(ctx context.Context, path string, visit func(file string, q *client.Quote) error) error {
	w := &walker{visit: visit, dirs: make(map[string]bool), quotes: make(map[abi.Digest]bool)}

	info, err := os.Stat(path)
	switch {
	case err != nil:
		return usage.Wrap(err)
	case info.IsDir():
		return w.walkDir(ctx, path)
	default:
		return w.visitFile(path, info)
	}
}

type walker struct {
	visit func(string, *client.Quote) error
	// dirs has the real paths of the visited directories, and quotes the digests of the headers.
	dirs   map[string]bool
	quotes map[abi.Digest]bool
}

func (w *walker) walkDir(ctx context.Context, dir string) error {
	resolved, err := filepath.Abs(dir)
	if err == nil {
		resolved, err = filepath.EvalSymlinks(resolved)
	}
	if err != nil || w.dirs[resolved] {
		return err
	}
	w.dirs[resolved] = true

	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := w.walkEntry(ctx, filepath.Join(dir, entry.Name()), entry); err != nil {
			return err
		}
	}
	return nil
}

func (w *walker) walkEntry(ctx context.Context, path string, entry fs.DirEntry) error {
	info, err := os.Stat(path)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, fs.ErrNotExist) && entry.Type()&fs.ModeSymlink == 0:
		return nil // A server has renamed its temporary file, or a quote was erased.
	case err != nil:
		return err
	case info.IsDir():
		return w.walkDir(ctx, path)
	case strings.HasSuffix(path, extension):
		return w.visitFile(path, info)
	}
	return nil
}

func (w *walker) visitFile(file string, info fs.FileInfo) error {
	if !info.Mode().IsRegular() {
		return usage.Errorf("%s is not a regular file; move it out of the record", display.Plain(file))
	}

	q, err := readHeader(file)
	if errors.Is(err, quote.ErrInvalid) {
		return fmt.Errorf("%w: %s: %w; restore it, or move it out of the record",
			client.ErrVerification, display.Plain(file), err)
	}
	if err != nil {
		return err
	}

	// Answers with other signatures are no copies, even if they have the same question.
	header, err := q.Header()
	digest := abi.SumDigest(header)
	if err != nil || w.quotes[digest] {
		return err
	}
	w.quotes[digest] = true

	return w.visit(file, q)
}

func readHeader(file string) (*client.Quote, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // Nothing was written.

	return quote.ReadHeader(f)
}
