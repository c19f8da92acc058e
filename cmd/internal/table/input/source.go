package input

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/compressed"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// A Source is the input of a question or table.
type Source struct {
	// Bytes is the content, unless OnDisk is set.
	Bytes []byte
	// Notices are those of the table's row from which Bytes was made.
	Notices []string
	// Name is that of the file or "standard input". It is empty for the text of an argument.
	Name string
	// OnDisk, if not nil, is the file or directory whose content has not been loaded.
	OnDisk *os.File
	// Parquet reports that OnDisk is a Parquet file, or a directory of them.
	Parquet bool
	// Columns are those of a result of [LoadParquet], whose rows omit nulls.
	Columns []string

	// size is that of the content, or 0 for a directory and for the text of an argument.
	size int64
	// compression is the format of a compressed file. [Source.Decompress] gives size and Bytes the
	// values of its content.
	compression compressed.Format
	// openHashed, if not nil, opens the content and fails where it differs from the hashed one.
	openHashed func() (io.ReadCloser, error)
}

// ContentName returns the name that the file would have without its compression.
func (r Source) ContentName() string {
	if r.compression == nil {
		return r.Name
	}
	return compressed.TrimExtension(r.Name)
}

// long reports whether the content is read as a stream.
func (r Source) long() bool {
	return r.size > BytesMax ||
		r.size >= streamedBytesMin && (r.compression != nil || hasTableName(r.Name))
}

// Decompress verifies a compressed file, and loads its content unless that is long.
func (r Source) Decompress(ctx context.Context) (_ Source, err error) {
	if r.compression == nil {
		return r, nil
	}

	r.size, err = r.compression.Verify(ctx, io.NewSectionReader(r.OnDisk, 0, r.size))
	if err != nil && ctx.Err() == nil {
		return r, usage.Errorf("%s: %w", display.Plain(r.Name), err)
	} else if err != nil || r.long() {
		return r, err
	}
	return r.Load()
}

// Open returns the content from its beginning.
func (r Source) Open() (io.ReadCloser, error) {
	if r.openHashed != nil {
		return r.openHashed()
	}
	if r.OnDisk != nil && r.compression != nil {
		return r.compression(io.NewSectionReader(r.OnDisk, 0, math.MaxInt64))
	} else if r.OnDisk != nil {
		return io.NopCloser(io.NewSectionReader(r.OnDisk, 0, r.size)), nil
	}
	return io.NopCloser(bytes.NewReader(r.Bytes)), nil
}

// Load returns the source with its content in Bytes.
func (r Source) Load() (Source, error) {
	if r.OnDisk == nil {
		return r, nil
	}
	if r.Parquet && r.size == 0 {
		return r, usage.Errorf("%s is a directory; name one of its files", display.Plain(r.Name))
	}

	content, err := r.Open()
	if err != nil {
		return r, err
	}

	loaded, err := readBounded(content, r.Name)
	loaded.compression = r.compression
	return loaded, errors.Join(err, content.Close())
}

const (
	// BytesMax bounds a file that is read into memory: a workbook, or a picture that the client
	// makes smaller.
	BytesMax = 64 << 20
	// streamedBytesMin is the size from which a table is read as a stream.
	streamedBytesMin = 1 << 20
)

// Open opens the request that an argument names: a text, @FILE, or "-" for stdin. It leaves a long
// table, a Parquet file or a compressed file on disk. The caller must call done, even after an
// error.
func Open(argument string, stdin io.Reader) (_ Source, done func(), _ error) {
	done = func() {}
	name := "standard input"
	in := stdin

	switch {
	case argument == "-":
	case !IsFile(argument):
		return Source{Bytes: []byte(argument)}, done, nil
	default:
		name = argument[1:]
		f, err := os.Open(name)
		if err != nil {
			return Source{}, done, usage.Errorf("open request: %w", err)
		}

		in = f
		done = func() { _ = f.Close() }
		if r, ok := leaveOnDisk(f, name); ok {
			return r, done, nil
		}
	}

	head, err := io.ReadAll(io.LimitReader(in, BytesMax+1))
	if err != nil {
		return Source{}, done, fmt.Errorf("read request from %s: %w", name, err)
	}
	if len(head) <= BytesMax && !parquet.Is(head) && compressed.Detect(head) == nil {
		return Source{Bytes: head, Name: name, size: int64(len(head))}, done, nil
	}
	defer done()
	return Spool(io.MultiReader(bytes.NewReader(head), in), name)
}

// OpenFile is [Open] for a file's name, which may begin with "@".
func OpenFile(name string) (_ Source, done func(), _ error) {
	return Open("@"+strings.TrimPrefix(name, "@"), nil)
}

// leaveOnDisk returns the request for a regular file that is read as a stream, or for a directory,
// which is a Parquet table.
func leaveOnDisk(f *os.File, name string) (Source, bool) {
	info, err := f.Stat()
	if err == nil && info.IsDir() {
		return Source{Name: name, OnDisk: f, Parquet: true}, true
	}
	if err != nil || !info.Mode().IsRegular() {
		return Source{}, false
	}

	head := make([]byte, 16)
	n, _ := f.ReadAt(head, 0) // A later read reports the error.
	r := Source{Name: name, OnDisk: f, size: info.Size(), Parquet: parquet.Is(head[:n])}
	r.compression = compressed.Detect(head[:n])
	return r, r.Parquet || r.compression != nil || r.long()
}

// Spool copies a pipe to a temporary file, because a table is read twice. The caller must call
// done, even after an error.
func Spool(in io.Reader, name string) (_ Source, done func(), err error) {
	f, err := os.CreateTemp("", "cerberus-table-")
	if err != nil {
		return Source{}, func() {}, fmt.Errorf("copy %s: %w", name, err)
	}

	_ = os.Remove(f.Name()) // Except on Windows, it then vanishes even if the process is killed.
	done = func() { _, _ = f.Close(), os.Remove(f.Name()) }
	if _, err := io.Copy(f, in); err != nil {
		return Source{}, done, fmt.Errorf("copy %s to a temporary file: %w", name, err)
	}

	r, _ := leaveOnDisk(f, name)
	return r, done, nil
}

// ReadRequest is like [ReadSource], but returns only the bytes, and refuses more than a request may
// have.
func ReadRequest(in io.Reader, args []string) ([]byte, error) {
	r, err := ReadSource(in, args)
	if err == nil && len(r.Bytes) > abi.RequestBytesMax {
		err = usage.Errorf("the request is %d bytes; the limit is %d", len(r.Bytes), abi.RequestBytesMax)
	}
	return r.Bytes, err
}

// ReadSource reads into memory what the first argument names: a text, @FILE, or "-" for in. Without
// arguments it reads in. Unlike [Open], it detects no format.
func ReadSource(in io.Reader, args []string) (Source, error) {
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
			return Source{}, usage.Errorf("open request: %w", err)
		}
		r, err := readBounded(f, file)
		return r, errors.Join(err, f.Close())
	default:
		return Source{Bytes: []byte(src)}, nil
	}
}

func readBounded(r io.Reader, name string) (Source, error) {
	b, err := io.ReadAll(io.LimitReader(r, BytesMax+1))
	if err != nil {
		return Source{}, fmt.Errorf("read request from %s: %w", name, err)
	}
	if len(b) > BytesMax {
		return Source{}, usage.Errorf("%s is larger than %d MiB", name, BytesMax>>20)
	}
	return Source{Bytes: b, Name: name, size: int64(len(b))}, nil
}

// LoadFile reads a table's file into memory. Parquet becomes JSON Lines.
func LoadFile(ctx context.Context, name string) ([]byte, error) {
	r, done, err := OpenFile(name)
	defer done()
	if err == nil && r.Parquet {
		r, err = LoadParquet(ctx, r, false)
	} else if err == nil {
		r, err = r.Decompress(ctx)
	}
	if err == nil {
		r, err = r.Load()
	}

	return r.Bytes, err
}
