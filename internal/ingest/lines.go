package ingest

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"iter"
	"strings"
)

// A Line is a decoded line of a stream, without its line break.
type Line struct {
	Text string
	// Encoding is the legacy encoding of the stream so far, as [Decode] returns it.
	Encoding string
}

// DecodeLines is [Decode] for a stream that a person or a program is still writing: it yields each
// line as soon as it has ended. The first line in a legacy encoding decides that of the later ones.
// It stops after an error, such as a line of more than bytesMax bytes.
func DecodeLines(from io.Reader, bytesMax int) iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		in := bufio.NewReader(from)
		head, err := arrived(in)
		p := &pieces{from: in, legacy: new(string)}
		if err != nil {
			// A terminal reports its end only once.
			p.from = io.MultiReader(bytes.NewReader(head), failingReader{err})
		}
		p.decodeWide(head)

		scanner := bufio.NewScanner(p.from)
		scanner.Buffer(nil, bytesMax)
		for ; scanner.Scan(); p.lines++ {
			text, err := p.decode(scanner.Bytes())
			if e, ok := errors.AsType[*InputError](err); ok && e.Line > 0 {
				e.Line += p.lines
			}
			if err != nil {
				yield(Line{}, err)
				return
			}

			// The scanner does not end a line at a lone carriage return.
			for line := range strings.SplitSeq(Normal(text), "\n") {
				if !yield(Line{Text: line, Encoding: *p.legacy}, nil) {
					return
				}
			}
		}

		if err := scanner.Err(); err != nil {
			yield(Line{}, err)
		}
	}
}

// arrived returns the start of a stream, without waiting for more than its first line.
func arrived(in *bufio.Reader) ([]byte, error) {
	head, err := in.Peek(1)
	if err == nil && head[0] != '\n' {
		head, err = in.Peek(len("\xff\xfe"))
	}
	if err != nil {
		return head, err
	}

	return in.Peek(in.Buffered())
}
