package job

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/cerberus-host/cerberus/abi"
)

// chunkBytes is the size of the pieces in which an Input is hashed. Job names depend on it.
const chunkBytes = 1 << 20

// ErrChanged is returned by a reader of an [Input] whose content differs from the hashed one.
var ErrChanged = errors.New("the input was changed while it was read; run the command again, and " +
	"replace an input by renaming a new file over it")

// An Input is a stream whose content has been hashed.
//
// A file can be overwritten after it was hashed, and its new rows must not be scored under the name
// of the old ones. An Input therefore keeps the digest of each chunk, and its readers verify a
// whole chunk before they return any byte of it. The last chunk is short, and may be empty.
type Input struct {
	open   func() (io.ReadCloser, error)
	chunks []abi.Digest
}

// HashInput reads a stream to its end. open returns the stream from its beginning.
func HashInput(ctx context.Context, open func() (io.ReadCloser, error)) (*Input, error) {
	source, err := open()
	if err != nil {
		return nil, err
	}
	defer func() { _ = source.Close() }()

	in := &Input{open: open}
	var chunk bytes.Buffer
	for ctx.Err() == nil {
		if err := readChunk(&chunk, source); err != nil {
			return nil, err
		}
		in.chunks = append(in.chunks, abi.SumDigest(chunk.Bytes()))
		if chunk.Len() < chunkBytes {
			return in, nil
		}
	}
	return nil, ctx.Err()
}

// readChunk replaces the content of a buffer with the next chunk.
func readChunk(chunk *bytes.Buffer, source io.Reader) error {
	chunk.Reset()
	_, err := chunk.ReadFrom(io.LimitReader(source, chunkBytes))
	return err
}

// Digest identifies the content.
func (in *Input) Digest() abi.Digest {
	parts := make([][]byte, len(in.chunks))
	for i := range in.chunks {
		parts[i] = in.chunks[i][:]
	}
	return abi.LabelledDigest("cerberus job input v1", parts...)
}

// Open returns a reader that yields the hashed content, or a prefix of it and an error.
func (in *Input) Open() (io.ReadCloser, error) {
	source, err := in.open()
	if err != nil {
		return nil, err
	}
	return &verifier{ReadCloser: source, want: in.chunks}, nil
}

// A verifier reads the chunks of an Input.
type verifier struct {
	io.ReadCloser

	// want has the digests of the remaining chunks, and chunk the unread part of the current one.
	want  []abi.Digest
	chunk bytes.Buffer
	err   error
}

// Read implements [io.Reader].
func (v *verifier) Read(p []byte) (int, error) {
	for v.err == nil && v.chunk.Len() == 0 {
		v.err = v.next()
	}
	if v.err != nil {
		return 0, v.err
	}
	return v.chunk.Read(p)
}

func (v *verifier) next() error {
	if len(v.want) == 0 {
		return io.EOF
	}
	if err := readChunk(&v.chunk, v.ReadCloser); err != nil {
		return err
	}
	if abi.SumDigest(v.chunk.Bytes()) != v.want[0] {
		return ErrChanged
	}

	v.want = v.want[1:]
	return nil
}
