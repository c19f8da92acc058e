package mask

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
)

// A stored key consists of a version byte, the square of the longest row in eight bytes, the packed
// combinations of rows, the packed combinations of tiles each followed by that of the hint, and an
// HMAC-SHA-256 of all these. The factors are not stored; they follow from the secret.
const (
	keyVersion     = 1
	keyHeaderBytes = 1 + 8
)

// KeyBytes returns the length of a stored [Key].
func (s Shape) KeyBytes() int {
	return keyHeaderBytes + narrowChecks*vectorBytes(s.Cols) +
		wideChecks*(wideBytes(s.tiling().ins*tileSize)+polyBytes) + sha256.Size
}

// Append appends the stored form of the key to dst. It is as confidential as the [Secret].
func (k *Key) Append(dst []byte) []byte {
	dst, data := extend(dst, k.shape.KeyBytes())
	data[0] = keyVersion
	binary.LittleEndian.PutUint64(data[1:], uint64(k.rowSquare))
	rest := data[keyHeaderBytes:]
	for _, row := range k.rows {
		packVector(rest, row)
		rest = rest[vectorBytes(len(row)):]
	}
	for c := range wideChecks {
		for _, residues := range [][]uint64{k.tiles[c], k.hints[c]} {
			packWide(rest, residues)
			rest = rest[wideBytes(len(residues)):]
		}
	}
	copy(rest, k.tag(data))
	return dst
}

// ParseKey reads a key that [Key.Append] wrote. It returns [ErrKey] if the data is damaged, or if
// the key was made with another secret or for another model or shape.
func ParseKey(public *Public, secret Secret, s Shape, data []byte) (*Key, error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	if len(data) != s.KeyBytes() {
		return nil, fmt.Errorf("%w: it has %d bytes instead of %d", ErrKey, len(data), s.KeyBytes())
	}
	if data[0] != keyVersion {
		return nil, fmt.Errorf("%w: unknown version %d", ErrKey, data[0])
	}
	k, err := newKey(public, secret, s)
	if err != nil {
		return nil, err
	}
	if !hmac.Equal(k.tag(data), data[len(data)-sha256.Size:]) {
		return nil, fmt.Errorf("%w: it is damaged, or belongs to another secret or model", ErrKey)
	}
	k.rowSquare = int64(binary.LittleEndian.Uint64(data[1:]))
	rest, invalid := data[keyHeaderBytes:], uint64(0)
	for c := range narrowChecks {
		k.rows[c] = make([]uint32, s.Cols)
		invalid |= unpackVector(k.rows[c], rest)
		rest = rest[vectorBytes(s.Cols):]
	}
	for c := range wideChecks {
		k.tiles[c], k.hints[c] = make([]uint64, k.tiling.ins*tileSize), make([]uint64, degree)
		for _, residues := range [][]uint64{k.tiles[c], k.hints[c]} {
			invalid |= unpackWide(residues, rest)
			rest = rest[wideBytes(len(residues)):]
		}
	}
	if invalid != 0 || k.rowSquare < 0 || k.rowSquare > s.RowSquareMax() {
		return nil, fmt.Errorf("%w: a number is out of range", ErrKey)
	}
	return k, nil
}

// tag returns the tag that belongs in the last bytes of a stored key.
func (k *Key) tag(data []byte) []byte {
	mac := hmac.New(sha256.New, k.tagKey)
	mac.Write(data[:len(data)-sha256.Size])
	return mac.Sum(nil)
}

// derive returns 32 bytes that depend on a secret, a purpose, a model and a shape.
func derive(secret Secret, purpose string, model abi.Digest, s Shape) []byte {
	mac := hmac.New(sha256.New, secret[:])
	mac.Write(fmt.Appendf(nil, "cerberus/mask/v1/%s %x %d %d", purpose, model[:], s.Rows, s.Cols))
	return mac.Sum(nil)
}
