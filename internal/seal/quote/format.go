package quote

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// A file has a line with the format's name and version, a line of JSON, and then the answer.
const formatName, version = "cerberus quote ", "1\n"

const (
	// headerBytesMax bounds the line of JSON.
	headerBytesMax = 2 << 20
	// BytesMax bounds a file.
	BytesMax = len(formatName+version) + headerBytesMax + garble.RowBytesMax

	// signaturesMax covers the member that answers, and the one that checks it.
	signaturesMax = 2
	// valuesMax bounds the elements of all lists and objects in the line.
	valuesMax = 1 << 17
)

// ErrInvalid is returned for a quote that is malformed or false.
var ErrInvalid = errors.New("invalid quote")

func invalidf(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, args...))
}

// byteOrderMark is what some editors put before a text.
const byteOrderMark = "\ufeff"

// Is reports whether data begins like a quote, even one that an editor has spoilt.
func Is(data []byte) bool {
	return bytes.HasPrefix(bytes.TrimPrefix(data, []byte(byteOrderMark)), []byte(formatName))
}

// Header returns the part of the quote's file that precedes its answer.
func (q *Quote) Header() ([]byte, error) {
	line, err := q.encodeLine()
	if err != nil {
		return nil, err
	}

	// Evidence that no reader accepts must fail now, while the row can still be refused.
	if _, err := decodeLine(line); err != nil {
		return nil, err
	}
	return slices.Concat([]byte(formatName+version), line), nil
}

// encodeLine leaves the characters of HTML unescaped, so that a search finds an identifier.
func (q *Quote) encodeLine() ([]byte, error) {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(q); err != nil {
		return nil, invalidf("%v", err)
	}
	return line.Bytes(), nil
}

// Parse decodes a file, and keeps data. It verifies nothing: see [Quote.Open].
func Parse(data []byte) (*Quote, error) {
	q, length, err := readHeader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}

	q.Answer = data[length:]
	if len(q.Answer) > garble.RowBytesMax {
		return nil, invalidf("its answer is too long")
	}
	return q, nil
}

// ReadHeader is like [Parse], but omits the answer and reads little of it.
func ReadHeader(r io.Reader) (*Quote, error) {
	q, _, err := readHeader(r)
	return q, err
}

func readHeader(r io.Reader) (_ *Quote, length int, _ error) {
	lines := bufio.NewReader(io.LimitReader(r, int64(len(formatName+version)+headerBytesMax)))
	first, err := lines.Peek(len(byteOrderMark + formatName + version))
	begins := func(text string) bool { return bytes.HasPrefix(first, []byte(text)) }
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, 0, err
	case !Is(first):
		return nil, 0, invalidf("it is another kind of file")
	case begins(byteOrderMark), begins(formatName + "1\r"):
		return nil, 0, invalidf("it was saved as text, but only the original bytes are signed")
	case err == nil && !begins(formatName+version):
		return nil, 0, invalidf("its format needs a newer release")
	}
	skipped, _ := lines.Discard(len(formatName + version)) // A shorter file fails below.

	line, err := lines.ReadBytes('\n')
	if errors.Is(err, io.EOF) {
		return nil, 0, invalidf("it is truncated, or its header is too long")
	}
	if err != nil {
		return nil, 0, err
	}

	q, err := decodeLine(line)
	return q, skipped + len(line), err
}

// decodeLine accepts only the one encoding of each quote. With a repeated or respelled field, a
// person could read another result in the file than the one that is verified.
func decodeLine(line []byte) (*Quote, error) {
	// A value of two bytes can take forty in memory.
	if len(line) > headerBytesMax || bytes.Count(line, []byte{','}) > valuesMax {
		return nil, invalidf("its header is too long")
	}

	q := new(Quote)
	if err := json.Unmarshal(line, q); err != nil {
		return nil, invalidf("its header is malformed")
	}
	if again, err := q.encodeLine(); err != nil || !bytes.Equal(again, line) {
		return nil, invalidf("its header was edited or reformatted")
	}

	switch {
	case !slices.Contains([]Status{Scored, Refused, Damaged}, q.Result.Status):
		return nil, invalidf("its status is unknown")
	case len(q.Keys) < 1 || len(q.Keys) > forest.ColumnsMax:
		return nil, invalidf("it has %d keys, not 1 to %d", len(q.Keys), forest.ColumnsMax)
	case len(q.Signatures) < 1 || len(q.Signatures) > signaturesMax:
		return nil, invalidf("it has %d signatures, not 1 or %d", len(q.Signatures), signaturesMax)
	}
	return q, nil
}
