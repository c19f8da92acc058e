// Command numbers lets the Python training scripts evaluate the real library/embed. It reads one
// JSON value per line and writes the result of package embed for each:
//
//	numbers passages   a string; 256 signed bytes
//	numbers questions  a string; 256 signed integers of 4 bytes, little endian
//	numbers rank       a question and its passages, as a list; the best first, a JSON list
package main

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cerberus-host/cerberus/library/embed"
)

var errUsage = errors.New("usage: numbers passages|questions|rank")

func main() {
	if err := run(os.Args[1:], os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(args []string, in io.Reader, out io.Writer) error {
	if len(args) != 1 {
		return errUsage
	}
	lines, written := json.NewDecoder(bufio.NewReader(in)), bufio.NewWriter(out)
	for {
		err := one(args[0], lines, written)
		if errors.Is(err, io.EOF) {
			return written.Flush()
		}
		if err != nil {
			return err
		}
	}
}

// one reads a value and writes what becomes of it.
func one(what string, in *json.Decoder, out io.Writer) error {
	if what == "rank" {
		var texts []string
		if err := in.Decode(&texts); err != nil {
			return err
		}
		if len(texts) == 0 {
			return errUsage
		}
		return json.NewEncoder(out).Encode(embed.Rank(texts[0], texts[1:]))
	}
	var text string
	if err := in.Decode(&text); err != nil {
		return err
	}
	switch what {
	case "passages":
		return binary.Write(out, binary.LittleEndian, embed.Passage(text))
	case "questions":
		return binary.Write(out, binary.LittleEndian, embed.Question(text))
	}
	return errUsage
}
