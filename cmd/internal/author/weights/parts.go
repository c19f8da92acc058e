package weights

import (
	"crypto/sha256"
	"hash"

	"github.com/cerberus-host/cerberus/abi"
)

// splitter divides a stream into parts of equal size, except for the last, and hashes them.
type splitter struct {
	partBytes int64
	parts     []abi.Part
	// hash covers the last part so far.
	hash hash.Hash
}

// add appends data to the stream.
func (s *splitter) add(data []byte) {
	for len(data) > 0 {
		if len(s.parts) == 0 || s.parts[len(s.parts)-1].Bytes == s.partBytes {
			s.parts, s.hash = append(s.parts, abi.Part{}), sha256.New()
		}
		last := &s.parts[len(s.parts)-1]
		n := min(int64(len(data)), s.partBytes-last.Bytes)
		s.hash.Write(data[:n])
		s.hash.Sum(last.Digest[:0])
		last.Bytes += n
		data = data[n:]
	}
}

// pin stores the parts in a model. The stream must not be empty.
func (s *splitter) pin(m *abi.Model) {
	m.Digest, m.Bytes = s.parts[0].Digest, s.parts[0].Bytes
	if len(s.parts) > 1 {
		m.Parts = s.parts[1:]
	}
}
