package secagg

import (
	"crypto/sha3"
	"encoding/binary"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

type point = bn254.G1Affine

const pointBytes = bn254.SizeOfG1AffineCompressed

// hashBasis returns n points with no known relation between them (RFC 9380), so that commitments
// need no setup.
func hashBasis(n int) []point {
	points := make([]point, n)
	for i := range points {
		index := binary.BigEndian.AppendUint32(nil, uint32(i))
		points[i] = must(bn254.HashToG1(index, []byte("cerberus study basis v1")))
	}
	return points
}

// commit returns the Pedersen commitment to a vector whose element 0 is its blinding.
func (s *Scheme) commit(v fr.Vector) point { return combine(s.basis(), v) }

func combine(points []point, factors fr.Vector) point {
	return *must(new(point).MultiExp(points, factors, ecc.MultiExpConfig{NbTasks: 1}))
}

// expand derives n uniform elements from a seed, by rejection sampling from SHAKE256.
func expand(seed []byte, n int) fr.Vector {
	stream := sha3.NewSHAKE256()
	_, _ = stream.Write(seed) // a hash does not fail
	v := make(fr.Vector, n)
	var b [fr.Bytes]byte
	for i := 0; i < n; {
		_, _ = stream.Read(b[:])
		b[0] &= 0xff >> (8*fr.Bytes - fr.Bits)
		if v[i].SetBytesCanonical(b[:]) == nil {
			i++
		}
	}
	return v
}

func random(n int) fr.Vector {
	seed := NewKey()
	return expand(seed[:], n)
}

// AppendVector appends each element of v in 32 bytes, big endian.
func AppendVector(b []byte, v fr.Vector) []byte {
	for i := range v {
		e := v[i].Bytes()
		b = append(b, e[:]...)
	}
	return b
}

// ParseVector decodes the output of [AppendVector]. It refuses elements that are not reduced.
func ParseVector(b []byte) (fr.Vector, error) {
	r := reader{rest: b}
	v := r.vector(len(b) / fr.Bytes)
	if !r.done() {
		return nil, ErrFormat
	}
	return v, nil
}

func appendPoints(b []byte, points ...point) []byte {
	for i := range points {
		e := points[i].Bytes()
		b = append(b, e[:]...)
	}
	return b
}

// A reader decodes fields whose lengths come from the scheme, never from the input.
type reader struct {
	rest    []byte
	invalid bool
}

func (r *reader) take(n int) []byte {
	if len(r.rest) < n {
		r.invalid = true
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) point() point {
	var p point
	if _, err := p.SetBytes(r.take(pointBytes)); err != nil {
		r.invalid = true
	}
	return p
}

func (r *reader) vector(n int) fr.Vector {
	v := make(fr.Vector, n)
	for i := 0; i < n && !r.invalid; i++ {
		if v[i].SetBytesCanonical(r.take(fr.Bytes)) != nil {
			r.invalid = true
		}
	}
	return v
}

// done reports whether all fields were valid and nothing follows them.
func (r *reader) done() bool { return !r.invalid && len(r.rest) == 0 }

// must returns the result of a call that fails only for arguments of the wrong length.
func must[T any](v T, err error) T {
	if err != nil {
		panic("secagg: " + err.Error()) //nolint:forbidigo // no input can cause it
	}
	return v
}
