// Package parquet reads the flat columns of a Parquet file as JSON Lines, and writes flat tables.
//
// # Caveats
//
// The library that decodes Parquet trusts the sizes and counts in a file, and can loop on a corrupt
// page. Files are therefore read by a child process, which ends itself at a memory limit.
package parquet

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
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
)

// Column is a top-level column.
type Column struct {
	Name string `json:"name"`
	Kind Kind   `json:"kind"`
	// Members are the names of the columns inside a nested one.
	Members []string `json:"members,omitempty"`
}

// File is an open Parquet file.
type File struct {
	Rows    int      `json:"rows"`
	Columns []Column `json:"columns"`

	file    *os.File
	command []string
}

// Open reads the schema of a file. command starts a process that calls [Child] with the further
// arguments. An invalid file yields an [*ingest.InputError].
func Open(ctx context.Context, file *os.File, command []string) (*File, error) {
	f := &File{file: file, command: command}
	schema, err := f.Read(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer func() { _ = schema.Close() }()
	text, err := io.ReadAll(schema)
	if err != nil {
		return nil, err
	}
	return f, json.Unmarshal(text, f)
}

// Read returns the columns with the given indices as JSON Lines, with one line for each row and no
// members for nulls. If the file is corrupt, an [*ingest.InputError] follows the rows before the
// damage.
func (f *File) Read(ctx context.Context, columns []int) (io.ReadCloser, error) {
	args := append([]string{}, f.command[1:]...)
	for _, i := range columns {
		args = append(args, strconv.Itoa(i))
	}
	c := &child{cmd: exec.CommandContext(ctx, f.command[0], args...)} //nolint:gosec // our own program
	c.cmd.Stdin, c.cmd.Stderr, c.cmd.Env = f.file, &c.stderr, []string{}
	var err error
	if c.stdout, err = c.cmd.StdoutPipe(); err == nil {
		err = c.cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start the reader of Parquet: %w", err)
	}
	return c, nil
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
		const textMax = 500
		text, _, _ := strings.Cut(c.stderr.String(), "\n")
		if text == "" {
			text = "the reader of Parquet ended with " + c.cmd.ProcessState.String()
		} else if strings.HasPrefix(text, "fatal error: ") && strings.HasSuffix(text, "out of memory") {
			text = errMemory.Error() // A reservation failed before the child checked its limit.
		}
		c.err = ingest.Coded(ingest.CodeDamaged, &ingest.InputError{Text: abi.Printable(text, textMax)})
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
