package certificate

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
)

// BytesMax bounds a request and a certificate.
const BytesMax = 256 << 20

// A point is a pointer to an element of G1 or G2.
type point interface {
	Marshal() []byte
	SetBytes(data []byte) (int, error)
}

type points []point

func pointsOf[T any, P interface {
	*T
	point
}](lists ...[]T) (all points) {
	for _, list := range lists {
		for i := range list {
			all = append(all, P(&list[i]))
		}
	}
	return all
}

// append appends the points without compression, which would be slow to undo.
func (list points) append(data []byte) []byte {
	for _, p := range list {
		data = append(data, p.Marshal()...)
	}
	return data
}

// appendFixed appends values of fixed sizes.
func appendFixed(data []byte, values ...any) []byte {
	for _, v := range values {
		data, _ = binary.Append(data, binary.BigEndian, v) // It fails only for other types.
	}
	return data
}

func appendElements(data []byte, list []fr.Element) []byte {
	for _, e := range list {
		data = append(data, e.Marshal()...)
	}
	return data
}

func appendDigests(data []byte, digests [][]fr.Element) []byte {
	for _, list := range digests {
		data = appendElements(appendFixed(data, uint32(len(list))), list)
	}
	return data
}

// appendSignature signs data, whose first line separates it from all other signed messages.
func appendSignature(data []byte, key *identity.Key) []byte {
	signature := key.Sign(abi.SumDigest(data))
	return append(data, signature[:]...)
}

// signedBy reports whether data is a result of [appendSignature] with the key of an address.
func signedBy(data []byte, signer abi.Address) bool {
	end := len(data) - identity.SignatureBytes
	if end < 0 {
		return false
	}
	got, err := identity.Recover(abi.SumDigest(data[:end]), identity.Signature(data[end:]))
	return err == nil && got == signer
}

// A decoder reads untrusted data. After the first error, it reads nothing.
type decoder struct {
	rest []byte
	err  error
}

// require records a problem unless ok is set, and reports whether there has been none.
func (d *decoder) require(ok bool, problem string) bool {
	if d.err == nil && !ok {
		d.err = errors.New(problem)
	}
	return d.err == nil
}

// result returns the error for a kind of file, if there is one.
func (d *decoder) result(kind string) error {
	if d.err == nil {
		return nil
	}
	return fmt.Errorf("%w %s: %w", ErrInvalid, kind, d.err)
}

func (d *decoder) bytes(n int) (data []byte) {
	if d.require(n <= len(d.rest), "it is truncated") {
		data, d.rest = d.rest[:n:n], d.rest[n:]
	}
	return data
}

// magic reads the first line of a format.
func (d *decoder) magic(name string) {
	d.require(len(d.rest) <= BytesMax, "it is too large")
	d.require(string(d.bytes(len(name))) == name, "it is another kind of file")
	d.require(string(d.bytes(len(version))) == version, "its format needs a newer release")
}

func (d *decoder) fixed(v any) {
	if data := d.bytes(binary.Size(v)); d.err == nil {
		_, d.err = binary.Decode(data, binary.BigEndian, v)
	}
}

// count reads a number from 1 to limit, and returns 0 after an error.
func (d *decoder) count(limit int) int {
	var n uint32
	if d.fixed(&n); !d.require(1 <= n && n <= uint32(limit), "a length is out of range") {
		return 0
	}
	return int(n)
}

func (d *decoder) element() (e fr.Element) {
	d.require(e.SetBytesCanonical(d.bytes(fr.Bytes)) == nil, "a digest is out of range")
	return e
}

// points reads points. SetBytes checks that each is in the subgroup of prime order.
func (d *decoder) points(list points) {
	for _, p := range list {
		want := bn254.SizeOfG1AffineUncompressed
		if _, ok := p.(*bn254.G2Affine); ok {
			want = bn254.SizeOfG2AffineUncompressed
		}
		n, err := p.SetBytes(d.bytes(want))
		if !d.require(err == nil && n == want, "a point is invalid") {
			return
		}
	}
}
