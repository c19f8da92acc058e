package library

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
)

const buildLong = readLong + `

A sentence encoder finds passages by meaning. Build downloads one from the
Hugging Face Hub: for English, or a multilingual one if most texts are in
another language. Without a network it uses the weaker built-in embedding.

A rebuild keeps the existing file's encoder, encodes only changed passages, and
raises the serial number, by which clients recognise a newer version. A library
without an encoder gets one unless you pass --encoder builtin.`

// fileExtension is the extension of a library's file.
const fileExtension = ".library"

// buildFlags has the flags of "library build".
type buildFlags struct {
	env       *cli.Env
	name, out string
	encoder   string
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
	Encoder   string `json:"encoder"`
	Encoded   int    `json:"encoded"`
	// Offline says why the built-in embedding was used instead of the default encoder.
	Offline string `json:"offline,omitempty"`
	readReport
}

func newBuild(env *cli.Env) *cobra.Command {
	b := &buildFlags{env: env, reader: documentReader{env: env}}
	c := &cobra.Command{
		Use:   "build DOCS…",
		Short: "Build a library from directories of documents",
		Long:  buildLong,
		Example: "  cerberus library build handbook/\n" +
			"  cerberus library build \"$(go env GOROOT)/src\" --name go --encoder builtin",
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return b.run(c.Context(), args) },
	}

	c.Flags().StringVar(&b.name, "name", "",
		"name of the library (default: the first directory's name)")
	c.Flags().StringVarP(&b.out, "out", "o", "", "output file (default: NAME.library)")
	c.Flags().Uint64Var(&b.serial, "serial", 0,
		"serial number (default: the existing file's, plus 1 if the texts changed)")
	c.Flags().StringVar(&b.encoder, "encoder", "",
		"hub name or directory of a sentence encoder, or \"builtin\"")
	b.reader.addFlags(c)
	return c
}

func (b *buildFlags) run(ctx context.Context, from []string) error {
	if b.reader.list {
		return b.reader.printList(ctx, from)
	}
	if err := b.complete(from[0]); err != nil {
		return err
	}

	home, err := b.env.HomeDir()
	if err != nil {
		return err
	}

	previous, closePrevious, err := build.OpenPrevious(b.out)
	if err != nil {
		return err
	}
	defer closePrevious()

	p := cli.NewProgress(b.env)
	defer p.Done()

	found, err := b.reader.read(ctx, from, p)
	if err != nil {
		return err
	}

	built, err := build.Build(ctx, found.Passages, build.Options{
		Name: b.name, Serial: b.serial, Encoder: b.encoder, Home: home, Previous: previous,
		Progress: p.Steps, Notice: func(text string) {
			p.Done()
			if !b.env.Quiet {
				fmt.Fprintln(b.env.Err, display.Plain(text))
			}
		},
	})
	if errors.Is(err, library.ErrEmpty) {
		p.Done()
		return b.reader.emptyError(found, from)
	}
	if err != nil {
		return fmt.Errorf("build library: %w", err)
	}

	closePrevious() // Windows does not replace an open file.
	bytes, err := build.WriteFile(b.out, built.Collection)
	if err != nil {
		return err
	}

	p.Done()
	return b.print(built, found, bytes)
}

// complete fills in the defaults of --name and --out.
func (b *buildFlags) complete(folder string) error {
	if b.name == "" {
		path, err := filepath.Abs(folder)
		if err != nil {
			return fmt.Errorf("resolve document directory: %w", err)
		}
		b.name = strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
	}
	if !abi.ValidName(b.name) {
		return usage.Errorf("invalid library name %.80q: set --name to at most %d of the letters a to z "+
			"and A to Z, digits, \"_\", \"-\", \".\" and inner spaces", b.name, abi.NameBytesMax)
	}

	if b.out == "" {
		b.out = b.name + fileExtension
	}
	return nil
}

func (b *buildFlags) print(built *build.Built, found *extract.Found, bytes int64) error {
	h := built.Header
	offline := ""
	if built.Offline != nil {
		offline = built.Offline.Error()
	}

	if b.env.JSON {
		return b.env.PrintJSON(builtLibrary{
			File: b.out, Bytes: bytes, Name: h.Name, Serial: h.Serial, Digest: h.Digest().String(),
			Changed: built.Changed, Documents: found.Documents, Passages: h.Passages,
			TextBytes: h.Rows * h.RowBytes, Encoder: built.Encoder, Encoded: built.Encoded,
			Offline: offline, readReport: newReadReport(found),
		})
	}

	version := fmt.Sprintf("serial %d", h.Serial)
	if !built.Changed {
		version += ", as before: the texts have not changed"
	}

	return errors.Join(
		b.env.Printf("%s  %s\n  %s of %s; %s, the texts %s of it\n",
			display.Plain(b.out), version, display.Counted(h.Passages, "passage"),
			display.Counted(found.Documents, "document"),
			display.Megabytes(bytes), display.Megabytes(int64(h.Rows*h.RowBytes))),
		b.env.Printf("  %s\n", encoderLine(built)),
		b.reader.printReport(found),
		b.env.Printf("let clients ask it: cerberus library publish %q\n", display.Plain(b.out)))
}

// encoderLine says how the vectors were computed.
func encoderLine(built *build.Built) string {
	if built.Header.Encoder == "" {
		return "built-in embedding"
	}
	return fmt.Sprintf("encoder %s (%s); %s encoded, %d reused", display.Plain(built.Encoder),
		display.Megabytes(built.Header.Module.Bytes+built.Header.Model.Bytes),
		display.Counted(built.Encoded, "passage"), built.Header.Passages-built.Encoded)
}
