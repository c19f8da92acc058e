package keyset

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

const (
	// BytesMax bounds encoded commitments: as much as a key set of a gigabyte takes.
	BytesMax = 64 << 20
	// magic begins the encoding. The version of the proofs follows.
	magic = "CKSC"
	// sizeMax bounds the coefficients of a block.
	sizeMax    = 1 << 16
	pointBytes = bn254.SizeOfG1AffineUncompressed
	// headBytes is the length of what precedes the elements: magic, version, the digests of
	// key set and setup, the size of a block, and the numbers of elements and points.
	headBytes = len(magic) + 2 + 2*abi.DigestBytes + 3*4
)

// head is the encoding up to the points, which enters the transcript.
func (c *Commitments) head() []byte {
	out := make([]byte, 0, headBytes+8*len(c.elements))
	out = append(out, magic...)
	out = binary.LittleEndian.AppendUint16(out, uint16(c.version))
	out = append(out, c.keySet[:]...)
	out = append(out, c.setup[:]...)
	out = binary.LittleEndian.AppendUint32(out, uint32(c.size))
	out = binary.LittleEndian.AppendUint32(out, uint32(len(c.elements)))
	out = binary.LittleEndian.AppendUint32(out, uint32(len(c.points)))
	for _, g := range c.elements {
		out = binary.LittleEndian.AppendUint64(out, g)
	}
	return out
}

// Encode returns the canonical bytes, which [Parse] reads.
func (c *Commitments) Encode() []byte {
	out := appendPoints(c.head(), c.points)
	out = binary.LittleEndian.AppendUint32(out, uint32(len(c.opening)))
	return append(out, c.opening...)
}

func appendPoints(out []byte, points []bn254.G1Affine) []byte {
	for i := range points {
		raw := points[i].RawBytes()
		out = append(out, raw[:]...)
	}
	return out
}

// Parse decodes exactly the output of [Commitments.Encode]; it allocates no more than a few times
// the length of data. Which keys they are of, and how many points they have, is compared by
// [Commitments.Check]. Errors wrap [ErrFormat].
func Parse(data []byte) (*Commitments, error) {
	if len(data) < headBytes || len(data) > BytesMax || string(data[:len(magic)]) != magic {
		return nil, fmt.Errorf("%w: %d bytes without a valid header", ErrFormat, len(data))
	}
	rest := data[len(magic):]
	take := func(n int) []byte {
		part := rest[:n:n]
		rest = rest[n:]
		return part
	}
	c := &Commitments{version: identity.Version(binary.LittleEndian.Uint16(take(2)))}
	if c.version == 0 {
		return nil, fmt.Errorf("%w: invalid version 0", ErrFormat)
	}
	if err := c.version.Check(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	c.keySet, c.setup = abi.Digest(take(abi.DigestBytes)), abi.Digest(take(abi.DigestBytes))
	size, elements := binary.LittleEndian.Uint32(take(4)), binary.LittleEndian.Uint32(take(4))
	points := binary.LittleEndian.Uint32(take(4))
	if size < 1 || size > sizeMax {
		return nil, fmt.Errorf("%w: blocks of %d coefficients", ErrFormat, size)
	}
	want := int64(elements)*8 + int64(points)*pointBytes + 4
	if int64(len(rest)) < want {
		return nil, fmt.Errorf("%w: truncated", ErrFormat)
	}
	c.size = int(size)
	for range elements {
		c.elements = append(c.elements, binary.LittleEndian.Uint64(take(8)))
	}
	c.points = make([]bn254.G1Affine, points)
	for i := range c.points {
		// SetBytes checks that the point is on the curve, which has prime order.
		n, err := c.points[i].SetBytes(take(pointBytes))
		if err != nil || n != pointBytes {
			return nil, fmt.Errorf("%w: point %d is invalid", ErrFormat, i)
		}
	}
	_ = take(4) // the length of the opening, which is the rest
	c.opening = bytes.Clone(rest)
	if !bytes.Equal(c.Encode(), data) {
		return nil, fmt.Errorf("%w: not in canonical form", ErrFormat)
	}
	return c, nil
}
