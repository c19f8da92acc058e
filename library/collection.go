package library

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/abi"
)

// headerEnd separates header and blobs in a file.
const headerEnd = "\n"

// Collection is a header with the blobs that it names: the content of the file NAME.library.
type Collection struct {
	Header *Header
	// Encoded is the number of passages whose vectors [Build] had to compute. It is not stored.
	Encoded int
	// blobs are those of the header, in its order.
	blobs []io.ReaderAt
}

// OpenFile reads the header of a collection's file, which has size bytes. The blobs stay there.
func OpenFile(file io.ReaderAt, size int64) (*Collection, error) {
	head := make([]byte, min(size, HeaderBytesMax+int64(len(headerEnd))))
	if _, err := file.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read the header of a collection: %w", err)
	}
	text, _, found := bytes.Cut(head, []byte("\n"+headerEnd))
	if !found && !bytes.HasPrefix(head, []byte(titlePrefix)) {
		return nil, errNoTitle()
	}
	h, err := ParseHeader(string(text) + "\n")
	if err != nil {
		return nil, err
	}
	c := &Collection{Header: h}
	at := int64(len(text) + 1 + len(headerEnd))
	for _, b := range h.Blobs() {
		c.blobs = append(c.blobs, io.NewSectionReader(file, at, b.Bytes))
		at += b.Bytes
	}
	if at != size {
		return nil, fmt.Errorf("%w: the file has %d bytes instead of %d: it is corrupt; rebuild it",
			ErrFormat, size, at)
	}
	return c, nil
}

// Open gives access to the bytes of a blob that the header names, as they are.
func (c *Collection) Open(b Blob) (io.ReaderAt, error) {
	for i, named := range c.Header.Blobs() {
		if named == b && i < len(c.blobs) {
			return c.blobs[i], nil
		}
	}
	return nil, fmt.Errorf("%w: it has no %s %s", ErrFormat, b.What, b.Digest)
}

// Blob returns a blob by its place among [Header.Blobs]. It returns [ErrFormat] if it is damaged.
func (c *Collection) Blob(i int) ([]byte, error) {
	b := c.Header.Blobs()[i]
	data := make([]byte, b.Bytes)
	if _, err := c.blobs[i].ReadAt(data, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read the %s of a collection: %w", b.What, err)
	}
	if !abi.SumDigest(data).Equal(b.Digest) {
		return nil, fmt.Errorf("%w: its blob %q is corrupt; rebuild it", ErrFormat, b.What)
	}
	return data, nil
}

// WriteTo writes the collection's file.
func (c *Collection) WriteTo(w io.Writer) (int64, error) {
	n, err := io.WriteString(w, c.Header.Text()+headerEnd)
	written := int64(n)
	for i := 0; err == nil && i < len(c.blobs); i++ {
		var data []byte
		if data, err = c.Blob(i); err == nil {
			n, err = w.Write(data)
			written += int64(n)
		}
	}
	if err != nil {
		return written, fmt.Errorf("write a collection: %w", err)
	}
	return written, nil
}
