package enrol

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// magic starts the secret file. docs/FORMATS.md describes both files.
const magic = "cerberus enrolment 1\n"

// Files returns the contents of the enrolment's two files. The caller must not change public.
func (e *Enrolment) Files(m Model) (secret, public []byte) {
	secret = append(header(m, e.public), e.secret[:]...)
	var key []byte
	for _, k := range e.Keys {
		key = k.Append(key[:0])
		secret = append(binary.LittleEndian.AppendUint32(secret, uint32(len(key))), key...)
	}
	sum := abi.SumDigest(secret)
	return append(secret, sum[:]...), e.public
}

// header binds the secret file to the module and to the public file.
func header(m Model, public []byte) []byte {
	sum := abi.SumDigest(public)
	return append(append([]byte(magic), m.Module[:]...), sum[:]...)
}

// Parse reads the files of an enrolment with m. It keeps public.
func Parse(m Model, secret, public []byte) (*Enrolment, error) {
	end := len(secret) - abi.DigestBytes
	if end < 0 || !abi.SumDigest(secret[:end]).Equal(abi.Digest(secret[end:])) {
		return nil, fmt.Errorf("%w: wrong checksum", ErrCorrupt)
	}
	rest, ok := bytes.CutPrefix(secret[:end], header(m, public))
	if !ok || len(rest) < len(mask.Secret{}) || int64(len(public)) != m.PublicBytes() {
		return nil, fmt.Errorf("%w: its files are for another module or version", ErrCorrupt)
	}
	e := m.lay(mask.Secret(rest), public)
	rest = rest[len(e.secret):]
	shared := mask.NewPublic(m.Module)
	for i := range e.Keys {
		if len(rest) < 4 || uint64(binary.LittleEndian.Uint32(rest)) > uint64(len(rest)-4) {
			return nil, fmt.Errorf("%w: key %d is truncated", ErrCorrupt, i)
		}
		size := 4 + int(binary.LittleEndian.Uint32(rest))
		key, err := mask.ParseKey(shared, e.secret, m.Shape(i), rest[4:size])
		if err != nil {
			return nil, fmt.Errorf("%w: key %d: %w", ErrCorrupt, i, err)
		}
		e.Keys[i], e.Weights.RowSquare[i], rest = key, key.RowSquare(), rest[size:]
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("%w: trailing data", ErrCorrupt)
	}
	return e, nil
}
