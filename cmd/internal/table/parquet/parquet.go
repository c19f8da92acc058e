// Package parquet reads the flat columns and the lists of numbers of a Parquet file, or of a
// directory of them, as JSON Lines, and writes flat tables.
//
// # Caveats
//
// The library that decodes Parquet trusts the sizes and counts in a file, and has looped on corrupt
// pages. Files are therefore read by a child process, which ends itself at a memory limit.
package parquet

import (
	"bytes"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Is reports whether a file with these first bytes is Parquet, which may be encrypted.
func Is(head []byte) bool {
	return len(head) > 4 && (string(head[:4]) == "PAR1" || string(head[:4]) == "PARE") &&
		bytes.ContainsFunc(head[4:], func(r rune) bool { return r < '\t' || r == 0x15 })
}

// Kind is the type of a column's values.
type Kind string

// The kinds. Decimals, dates and times are texts.
const (
	Text    Kind = "text"
	Integer Kind = "integer"
	Float   Kind = "float"
	Boolean Kind = "boolean"
	// Unsupported is the kind of lists, maps, structs and opaque bytes.
	Unsupported Kind = "unsupported"

	// null is the kind of a column without a type, which fits any other. A [File] has it as Text.
	null Kind = "null"
)

// Column is a top-level column.
type Column struct {
	Name string `json:"name"`
	Kind Kind   `json:"kind"`
	Type Type   `json:"type,omitzero"`
	// Range reports that the column is a range index of pandas, which only the metadata holds.
	Range bool `json:"range,omitempty"`
	// List reports that the values are lists of numbers. They can be read, as arrays, although their
	// kind is [Unsupported].
	List bool `json:"list,omitempty"`
	// Members are the names of the columns inside a nested one.
	Members []string `json:"members,omitempty"`
	// InPath reports that the values are in the names of directories, as NAME=VALUE.
	InPath bool `json:"in_path,omitempty"`
	// AbsentFrom names a file of a directory that has rows, but lacks the column.
	AbsentFrom string `json:"absent_from,omitempty"`
}

// File is an open table.
type File struct {
	Rows    int      `json:"rows"`
	Columns []Column `json:"columns"`

	// The table is the dataset if that is not nil, and otherwise the file.
	file    *os.File
	dataset *dataset
	command []string
}

// Open reads the schema of a file or a directory. command starts a process that calls [Child] with
// the further arguments. An invalid file yields an [*ingest.InputError].
//
// If the file is still at its path, directories named NAME=VALUE in that path supply the columns
// that it lacks.
func Open(ctx context.Context, file *os.File, command []string) (*File, error) {
	f := &File{file: file, command: command}
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if named, err := os.Stat(file.Name()); err == nil && os.SameFile(info, named) {
		d, err := list(file.Name())
		if info.IsDir() && err != nil {
			return nil, err
		} else if info.IsDir() || err == nil && d.Keys != nil {
			f.dataset = d
		}
	}
	text, err := f.output(ctx, nil, nil)
	if err != nil {
		return nil, err
	}
	if err = json.Unmarshal(text, f); f.dataset != nil {
		f.dataset.Columns = f.Columns
	}
	return f, err
}

// Verify decodes the columns with the given indices, at least in the first rows, and returns an
// error if their values contradict the statistics in the file. It ends without an error at a page
// that cannot be decoded or has a wrong checksum, where [File.Read] will end too.
func (f *File) Verify(ctx context.Context, columns []int, rows int) error {
	text, _ := f.output(ctx, []string{verifyFlag + strconv.Itoa(rows)}, columns)
	if len(text) > 0 {
		return damaged(strings.TrimSpace(string(text)))
	}
	return ctx.Err()
}

// Read returns the columns with the given indices as JSON Lines, with one line for each row and no
// members for nulls. If the file is corrupt, an [*ingest.InputError] follows the rows before the
// damage.
func (f *File) Read(ctx context.Context, columns []int) (io.ReadCloser, error) {
	return f.start(ctx, nil, columns)
}

// output returns all that a child prints.
func (f *File) output(ctx context.Context, flags []string, columns []int) ([]byte, error) {
	c, err := f.start(ctx, flags, columns)
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }()
	return io.ReadAll(c)
}

func (f *File) start(ctx context.Context, flags []string, columns []int) (io.ReadCloser, error) {
	args, stdin := slices.Concat(f.command[1:], flags), io.Reader(f.file)
	if f.dataset != nil {
		list := new(bytes.Buffer)
		if err := gob.NewEncoder(list).Encode(f.dataset); err != nil {
			return nil, err
		}
		args, stdin = append(args, datasetFlag), list
	}
	for _, i := range columns {
		args = append(args, strconv.Itoa(i))
	}
	c := &child{cmd: exec.CommandContext(ctx, f.command[0], args...)} //nolint:gosec // our own program
	c.cmd.Stdin, c.cmd.Stderr, c.cmd.Env = stdin, &c.stderr, []string{}
	var err error
	if c.stdout, err = c.cmd.StdoutPipe(); err == nil {
		err = c.cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start the reader of Parquet: %w", err)
	}
	return c, nil
}

func damaged(text string) error {
	const textMax = 500
	return ingest.Coded(ingest.CodeDamaged, &ingest.InputError{Text: abi.Printable(text, textMax)})
}

// child is the output of a running [Child].
type child struct {
	cmd    *exec.Cmd
	stdout io.Reader
	stderr bytes.Buffer
	// err is set when the process has ended.
	err error
}

// Read implements [io.Reader].
func (c *child) Read(p []byte) (int, error) {
	if c.err != nil {
		return 0, c.err
	}
	n, err := c.stdout.Read(p)
	if !errors.Is(err, io.EOF) {
		return n, err
	}
	if c.err = io.EOF; c.cmd.Wait() != nil {
		text, _, _ := strings.Cut(c.stderr.String(), "\n")
		if text == "" {
			text = "the reader of Parquet ended with " + c.cmd.ProcessState.String()
		} else if strings.HasPrefix(text, "fatal error: ") && strings.HasSuffix(text, "out of memory") {
			text = errMemory.Error() // A reservation failed before the child checked its limit.
		}
		c.err = damaged(text)
	}
	return n, c.err
}

// Close ends the process.
func (c *child) Close() error {
	if c.err == nil {
		c.err = os.ErrClosed
		_, _ = c.cmd.Process.Kill(), c.cmd.Wait()
	}
	return nil
}
