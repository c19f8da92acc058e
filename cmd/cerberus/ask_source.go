package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/compressed"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const (
	// sourceBytesMax bounds a file that is read into memory: a workbook, or a picture that the client
	// makes smaller.
	sourceBytesMax = 64 << 20
	// streamedBytesMin is the size from which a table is read as a stream.
	streamedBytesMin = 1 << 20
)

// A request is the input of a question or table.
type request struct {
	bytes []byte
	// notices are those of the row of a table that bytes were made from.
	notices []string
	// file is the name of its source, or empty for an argument.
	file string
	// unread, if not nil, is a table of the given size that is not in bytes.
	unread  *os.File
	size    int64
	parquet bool
	// columns are those of a result of [loadParquet], whose rows omit nulls.
	columns []string
	// compression is the format of a compressed file. size and bytes are then those of its content.
	compression compressed.Format
	// openHashed, if not nil, opens the content and fails where it differs from the hashed one.
	openHashed func() (io.ReadCloser, error)
}

// contentName returns the name that the file would have without its compression.
func (r request) contentName() string {
	if r.compression == nil {
		return r.file
	}
	return compressed.TrimExtension(r.file)
}

// long reports whether the content is read as a stream.
func (r request) long() bool {
	return r.size > sourceBytesMax ||
		r.size >= streamedBytesMin && (r.compression != nil || hasTableName(r.file))
}

// hasTableName reports whether a file's extension is that of a table.
func hasTableName(name string) bool {
	return slices.Contains([]string{
		".csv", ".tsv", ".tab", ".jsonl", ".ndjson", ".xlsx", ".xlsm", ".xls", ".parquet",
	}, strings.ToLower(filepath.Ext(name)))
}

// openFirst is like [readSource], but leaves a long table, a Parquet file or a compressed file on
// disk. The caller must call done.
func (g *globals) openFirst(args []string) (_ request, done func(), err error) {
	done = func() {}
	name, in := "standard input", g.in
	switch {
	case len(args) == 0 && isTerminal(g.in):
		err = g.noticeLine("type the request, then Enter and Ctrl-D (Windows: Ctrl-Z)")
	case len(args) == 0 || args[0] == "-":
	case !isFile(args[0]):
		return request{bytes: []byte(args[0])}, done, nil
	default:
		var f *os.File
		name = args[0][1:]
		if f, err = os.Open(name); err != nil {
			return request{}, done, usage.Errorf("open request: %w", err)
		}
		in, done = f, func() { _ = f.Close() }
		if r, ok := leaveOnDisk(f, name); ok {
			return r, done, nil
		}
	}
	head, failed := io.ReadAll(io.LimitReader(in, sourceBytesMax+1))
	if failed != nil || err != nil {
		return request{}, done, fmt.Errorf("read request from %s: %w", name, errors.Join(err, failed))
	}
	if len(head) <= sourceBytesMax && !parquet.Is(head) && compressed.Detect(head) == nil {
		return request{bytes: head, file: name, size: int64(len(head))}, done, nil
	}
	defer done()
	return spool(io.MultiReader(bytes.NewReader(head), in), name)
}

// leaveOnDisk returns the request for a regular file that is read as a stream, or for a directory,
// which is a Parquet table.
func leaveOnDisk(f *os.File, name string) (request, bool) {
	info, err := f.Stat()
	if err == nil && info.IsDir() {
		return request{file: name, unread: f, parquet: true}, true
	}
	if err != nil || !info.Mode().IsRegular() {
		return request{}, false
	}
	head := make([]byte, 16)
	n, _ := f.ReadAt(head, 0) // A later read reports the error.
	r := request{file: name, unread: f, size: info.Size(), parquet: parquet.Is(head[:n])}
	r.compression = compressed.Detect(head[:n])
	return r, r.parquet || r.compression != nil || r.long()
}

// decompress verifies a compressed file, and loads its content unless that is long.
func (r request) decompress(ctx context.Context) (_ request, err error) {
	if r.compression == nil {
		return r, nil
	}
	r.size, err = r.compression.Verify(ctx, io.NewSectionReader(r.unread, 0, r.size))
	if err != nil && ctx.Err() == nil {
		return r, usage.Errorf("%s: %w", display.Plain(r.file), err)
	} else if err != nil || r.long() {
		return r, err
	}
	return r.load()
}

// spool copies a pipe to a temporary file, because a table is read twice.
func spool(in io.Reader, name string) (_ request, done func(), err error) {
	f, err := os.CreateTemp("", "cerberus-table-")
	if err != nil {
		return request{}, func() {}, fmt.Errorf("copy %s: %w", name, err)
	}
	_ = os.Remove(f.Name()) // Except on Windows, it then vanishes even if the process is killed.
	done = func() { _, _ = f.Close(), os.Remove(f.Name()) }
	if _, err := io.Copy(f, in); err != nil {
		return request{}, done, fmt.Errorf("copy %s to a temporary file: %w", name, err)
	}
	r, _ := leaveOnDisk(f, name)
	return r, done, nil
}

// open returns the content from its beginning.
func (r request) open() (io.ReadCloser, error) {
	if r.openHashed != nil {
		return r.openHashed()
	}
	if r.unread != nil && r.compression != nil {
		return r.compression(io.NewSectionReader(r.unread, 0, math.MaxInt64))
	} else if r.unread != nil {
		return io.NopCloser(io.NewSectionReader(r.unread, 0, r.size)), nil
	}
	return io.NopCloser(bytes.NewReader(r.bytes)), nil
}

// load returns the request with its bytes in memory.
func (r request) load() (request, error) {
	if r.unread == nil {
		return r, nil
	}
	if r.parquet && r.size == 0 {
		return r, usage.Errorf("%s is a directory; name one of its files", display.Plain(r.file))
	}
	content, err := r.open()
	if err != nil {
		return r, err
	}
	loaded, err := readBounded(content, r.file)
	loaded.compression = r.compression
	return loaded, errors.Join(err, content.Close())
}

// readRequest reads one request from the argument, a file or standard input.
func readRequest(in io.Reader, args []string) ([]byte, error) {
	r, err := readSource(in, args)
	if err == nil && len(r.bytes) > abi.RequestBytesMax {
		err = usage.Errorf("the request is %d bytes; the limit is %d", len(r.bytes), abi.RequestBytesMax)
	}
	return r.bytes, err
}

// readSource reads the input from the argument, a file or standard input.
func readSource(in io.Reader, args []string) (request, error) {
	src := "-"
	if len(args) > 0 {
		src = args[0]
	}
	file, isFile := strings.CutPrefix(src, "@")
	switch {
	case src == "-":
		return readBounded(in, "standard input")
	case isFile:
		f, err := os.Open(file)
		if err != nil {
			return request{}, usage.Errorf("open request: %w", err)
		}
		r, err := readBounded(f, file)
		return r, errors.Join(err, f.Close())
	default:
		return request{bytes: []byte(src)}, nil
	}
}

func readBounded(r io.Reader, name string) (request, error) {
	b, err := io.ReadAll(io.LimitReader(r, sourceBytesMax+1))
	if err != nil {
		return request{}, fmt.Errorf("read request from %s: %w", name, err)
	}
	if len(b) > sourceBytesMax {
		return request{}, usage.Errorf("%s is larger than %d MiB", name, sourceBytesMax>>20)
	}
	return request{bytes: b, file: name, size: int64(len(b))}, nil
}
