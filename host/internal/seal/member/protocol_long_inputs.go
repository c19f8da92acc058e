package member

import (
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// storedInputs holds the blobs of a long block open during its run.
type storedInputs struct {
	blobs  PublicBlobs
	opened []io.Closer
}

// open returns a reader for each input of a face. digests has those of all their parts, in order.
func (s *storedInputs) open(f *face.Face, digests []abi.Digest) ([]*io.SectionReader, error) {
	inputs := make([]*io.SectionReader, len(f.Inputs))
	for i, in := range f.Inputs {
		sizes := f.Parts(in)
		joined := joinedParts{partBytes: sizes[0]}
		var total int64

		for _, size := range sizes {
			part, err := s.openPart(digests[0], size)
			if err != nil {
				return nil, err
			}

			joined.parts = append(joined.parts, part)
			total += size
			digests = digests[1:]
		}
		inputs[i] = io.NewSectionReader(joined, 0, total)
	}
	return inputs, nil
}

// openPart opens a blob that must have a certain size, and fetches it if the node lacks it.
func (s *storedInputs) openPart(digest abi.Digest, want int64) (io.ReaderAt, error) {
	r, size, err := s.blobs.Open(digest)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errFetch, err)
	}
	s.opened = append(s.opened, r)

	if size != want {
		err := fmt.Errorf("a blob has %d bytes instead of %d", size, want)
		return nil, &worker.Error{Cause: worker.CauseBadInput, Field: "inputs", Err: err}
	}

	file, ok := r.(io.ReaderAt)
	if !ok {
		return nil, errFetch
	}
	return file, nil
}

func (s *storedInputs) close() {
	for _, file := range s.opened {
		_ = file.Close() // It was only read.
	}
}

// joinedParts reads the concatenation of parts, all but the last of which have partBytes. Reads
// must not extend beyond the last part.
type joinedParts struct {
	parts     []io.ReaderAt
	partBytes int64
}

func (j joinedParts) ReadAt(p []byte, offset int64) (n int, _ error) {
	for n < len(p) {
		at := offset + int64(n)
		within := at % j.partBytes
		want := int(min(int64(len(p)-n), j.partBytes-within))

		got, err := j.parts[at/j.partBytes].ReadAt(p[n:n+want], within)
		n += got
		if got < want {
			return n, err
		}
	}
	return n, nil
}
