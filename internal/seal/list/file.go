package list

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/abi"
)

// FileExtension ends the name of a list's file.
const FileExtension = ".list"

// File is an edition of a list as [Build] writes it: the header, an empty line, and the blobs in
// the order of [Header.Blobs].
type File struct {
	Header *Header
	blobs  []io.ReaderAt
}

// IsFile reports whether a file that begins with head is a list of any format.
func IsFile(head []byte) bool { return bytes.HasPrefix(head, []byte(titlePrefix)) }

// OpenFile parses the header of a file of size bytes. The blobs are read on demand.
func OpenFile(file io.ReaderAt, size int64) (*File, error) {
	head := make([]byte, min(max(size, 0), HeaderBytesMax+1))
	if _, err := file.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read the header of a list: %w", err)
	}
	text, _, _ := bytes.Cut(head, []byte("\n\n"))
	h, err := ParseHeader(string(text[:min(len(text), HeaderBytesMax-1)]) + "\n")
	if err != nil {
		return nil, err
	}
	f, end := newFile(h, file)
	if end != size {
		return nil, fmt.Errorf("%w: the file has %d bytes instead of %d: it is corrupt; rebuild it",
			ErrFormat, size, end)
	}
	return f, nil
}

// newFile locates the blobs of a header in its file, and returns the file's size.
func newFile(h *Header, file io.ReaderAt) (*File, int64) {
	f, at := &File{Header: h}, h.blobsOffset()
	for _, b := range h.Blobs() {
		f.blobs = append(f.blobs, io.NewSectionReader(file, at, b.Bytes))
		at += b.Bytes
	}
	return f, at
}

// blobsOffset returns where the first blob begins in the file. It does not depend on the digests.
func (h *Header) blobsOffset() int64 { return int64(len(h.Text()) + len("\n")) }

// Open returns the unverified bytes of a blob that the header names.
func (f *File) Open(b Blob) (io.ReaderAt, error) {
	for i, named := range f.Header.Blobs() {
		if named == b {
			return f.blobs[i], nil
		}
	}
	return nil, fmt.Errorf("%w: it has no %s %s", ErrFormat, b.What, b.Digest)
}

// Blob reads a blob by its index in [Header.Blobs]. It returns [ErrFormat] if the blob is corrupt.
func (f *File) Blob(i int) ([]byte, error) {
	b := f.Header.Blobs()[i]
	data := make([]byte, b.Bytes)
	if n, err := f.blobs[i].ReadAt(data, 0); n < len(data) {
		return nil, fmt.Errorf("read the %s of a list: %w", b.What, err)
	}
	if !abi.SumDigest(data).Equal(b.Digest) {
		return nil, fmt.Errorf("%w: its blob %q is corrupt; rebuild it", ErrFormat, b.What)
	}
	return data, nil
}

// Lookup answers a question from the file, without a member. Only the holder of the secret key can.
func (f *File) Lookup(key *SecretKey, cells ...string) (*Answer, error) {
	h := f.Header
	if key.Public() != h.PublicKey {
		return nil, fmt.Errorf("%w: the list was built with a different one", ErrNoKey)
	}
	q, err := h.Question(cells...)
	if err != nil {
		return nil, err
	}
	blob, err := f.Blob(len(h.Table))
	if err != nil {
		return nil, err
	}
	digests, err := h.ParseDigests(blob)
	if err != nil {
		return nil, err
	}
	outputs, rows := make([]Output, len(q.Keys)), make([]Row, len(q.Keys))
	for i, k := range q.Keys {
		if outputs[i], err = key.output(k); err != nil {
			return nil, err
		}
		index, data := h.RowOf(outputs[i]), make([]byte, h.RowBytes)
		if err := (rowReader{h, f.blobs}).read(data, index, 0); err != nil {
			return nil, err
		}
		if rows[i], err = digests.Row(index, data); err != nil {
			return nil, err
		}
	}
	return q.Answer(outputs, rows)
}
