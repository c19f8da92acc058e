package fhe

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// keySetMagic begins a key-set blob.
const keySetMagic = "CBKS"

// keySetLimited is the version of a key-set blob that is made for fewer levels than there are.
const keySetLimited = 2

// keySetLifts is the version of a key-set blob with a key of [StepLift]. Its header is that of
// version 1.
const keySetLifts = 3

// keySetFixed is the length of the header of a key-set blob without name and elements.
const keySetFixed = magicBytes + 2 + 1 + SeedBytes + 4

// keySetLevel is the length of the level in it, which version 1 does not have.
const keySetLevel = 2

// KeySetPrefixMax is how many bytes of a key-set blob [KeySetParams] looks at, at most.
const KeySetPrefixMax = magicBytes + 2 + 1 + paramsMax

// KeySetParams returns the name of the parameter set of a key-set blob that begins with head:
// [KeySetPrefixMax] bytes, or all that there are. Errors are [*FormatError] values. It says
// nothing about the rest of the blob.
func KeySetParams(head []byte) (string, error) {
	c := cursor{data: head, newest: keySetLifts}
	name := c.named(keySetMagic)
	if c.err != nil {
		return "", c.err
	}
	return name, nil
}

// KeySetBytes returns the length of the blob of a key set with that many keys, made for all levels.
// [KeyNeed.Bytes] tells that of one which is made for fewer.
func KeySetBytes(p *Params, keys int) int64 { return keySetBytes(p, p.MaxLevel(), keys) }

// keyBytes returns the length of one key and its element.
func keyBytes(p *Params, element uint64, level int) int64 {
	digits, moduli := p.KeyShape(element, level)
	return 8 + int64(digits)*int64(PolyBytes(p.N(), moduli))
}

func keySetBytes(p *Params, level, keys int) int64 {
	size := int64(keySetFixed+len(p.Name())) + int64(keys)*keyBytes(p, RelinElement, level)
	if level < p.MaxLevel() {
		size += keySetLevel
	}
	return size
}

// WriteKeySet writes the canonical blob of a key set, in pieces of at most one limb. It
// returns [ErrFormat] if the set is not canonical ([KeySet.Check]); by then a part may have
// been written.
//
// A set that is made for fewer levels than there are has version 2, which programs of commit
// 73d09b4 do not read.
func WriteKeySet(w io.Writer, k *KeySet) error {
	if err := k.checkHeader(); err != nil {
		return err
	}
	header, err := appendKeySetHeader(nil, k)
	if err != nil {
		return err
	}
	if _, err := w.Write(header); err != nil {
		return fmt.Errorf("write key set: %w", err)
	}
	var buffer []byte
	for _, key := range k.Keys {
		_, moduli := k.Params.KeyShape(key.Galois, k.Level())
		for d, b := range key.B {
			if err := b.Check(k.Params.N(), moduli); err != nil {
				return keyError(key.Galois, d, err)
			}
			for i, q := range moduli {
				if buffer, err = rns.AppendPacked(buffer[:0], b.Limbs[i], q); err != nil {
					return keyError(key.Galois, d, limbError(i, err))
				}
				if _, err := w.Write(buffer); err != nil {
					return fmt.Errorf("write key set: %w", err)
				}
			}
		}
	}
	return nil
}

func appendKeySetHeader(dst []byte, k *KeySet) ([]byte, error) {
	level, version := k.Level(), uint16(formatV1)
	if level < k.Params.MaxLevel() {
		version = keySetLimited
	} else if k.lifts() {
		version = keySetLifts
	}
	dst, err := appendPrefix(dst, keySetMagic, version, k.Params)
	if err != nil {
		return dst, err
	}
	dst = append(dst, k.Seed[:]...)
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(k.Keys)))
	if version == keySetLimited {
		dst = binary.LittleEndian.AppendUint16(dst, uint16(level))
	}
	for _, key := range k.Keys {
		dst = binary.LittleEndian.AppendUint64(dst, key.Galois)
	}
	return dst, nil
}

// ReadKeySet reads a blob that [WriteKeySet] wrote for this parameter set, up to the end of r:
// trailing data is an error. Errors that are not r's own are [*FormatError] values that name the
// field. Memory is allocated as its content arrives, at most one limb ahead; the caller bounds the
// length of r ([KeySetBytes]).
func ReadKeySet(r io.Reader, p *Params) (*KeySet, error) {
	in := bufio.NewReader(r)
	k := &KeySet{Params: p}
	elements, level, err := readKeySetHeader(in, k)
	if err != nil {
		return nil, err
	}
	buffer := make([]byte, rns.PackedBytes(p.N(), 1<<rns.MaxPrimeBits))
	for _, g := range elements {
		key := EvalKey{Galois: g}
		digits, moduli := p.KeyShape(g, level)
		for d := range digits {
			b := Poly{}
			for i, q := range moduli {
				packed := buffer[:rns.PackedBytes(p.N(), q)]
				if err := readField(in, fmt.Sprintf("key %d", g), packed); err != nil {
					return nil, err
				}
				limb := make([]uint64, p.N())
				if err := rns.Unpack(packed, limb, q); err != nil {
					return nil, keyError(g, d, limbError(i, err))
				}
				b.Limbs = append(b.Limbs, limb)
			}
			key.B = append(key.B, b)
		}
		k.Keys = append(k.Keys, key)
	}
	switch _, err := in.ReadByte(); {
	case err == nil:
		return nil, formatError("payload", "trailing bytes")
	case !errors.Is(err, io.EOF):
		return nil, fmt.Errorf("read key set: %w", err)
	}
	return k, nil
}

// readKeySetHeader fills in the seed and returns the list of keys and the highest level that they
// are made for.
func readKeySetHeader(in *bufio.Reader, k *KeySet) (elements []uint64, level int, err error) {
	p := k.Params
	head := make([]byte, keySetFixed+len(p.Name()))
	// A blob of another set may have a shorter name and end early, which must not hide the
	// better error.
	n, err := io.ReadFull(in, head)
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF) {
		return nil, 0, fmt.Errorf("read key set: %w", err)
	}
	c := cursor{data: head[:n], newest: keySetLifts}
	c.prefix(keySetMagic, p)
	copy(k.Seed[:], c.take("seed", SeedBytes))
	count := c.u32("count")
	if c.err != nil {
		return nil, 0, c.err
	}
	if count > KeySetKeysMax {
		return nil, 0, formatError("count", "%d keys, at most %d", count, KeySetKeysMax)
	}
	level = p.MaxLevel()
	if c.version == keySetLimited {
		if level, err = readKeySetLevel(in, p, count); err != nil {
			return nil, 0, err
		}
	}
	list := make([]byte, 8*count)
	if err := readField(in, "elements", list); err != nil {
		return nil, 0, err
	}
	elements = make([]uint64, count)
	for i := range elements {
		elements[i] = binary.LittleEndian.Uint64(list[8*i:])
	}
	if err := checkElements(p, elements); err != nil {
		return nil, 0, err
	}
	if slices.ContainsFunc(elements, IsLiftElement) != (c.version == keySetLifts) {
		return nil, 0, formatError("version", "%d, but exactly the sets with lift keys have version %d",
			c.version, keySetLifts)
	}
	return elements, level, nil
}

// readKeySetLevel reads the level of a set of version 2. What version 1 can say has that version,
// so that one set has one encoding.
func readKeySetLevel(in *bufio.Reader, p *Params, keys int) (int, error) {
	field := make([]byte, keySetLevel)
	if err := readField(in, "level", field); err != nil {
		return 0, err
	}
	level := int(binary.LittleEndian.Uint16(field))
	if level >= p.MaxLevel() {
		return 0, formatError("level", "%d is not below %d, the highest of %s", level, p.MaxLevel(), p)
	}
	if keys == 0 {
		return 0, formatError("count", "no keys in a set for the levels up to %d", level)
	}
	return level, nil
}

// readField fills dst and turns an early end into an error that names the field.
func readField(r io.Reader, field string, dst []byte) error {
	n, err := io.ReadFull(r, dst)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return formatError(field, "truncated: %d bytes left, %d needed", n, len(dst))
	}
	if err != nil {
		return fmt.Errorf("read key set: %w", err)
	}
	return nil
}

// Digest returns the digest of the set's blob, which names it.
func (k *KeySet) Digest() (abi.Digest, error) {
	h := sha256.New()
	if err := WriteKeySet(h, k); err != nil {
		return abi.Digest{}, err
	}
	var d abi.Digest
	h.Sum(d[:0])
	return d, nil
}

func keyError(galois uint64, digit int, err error) error {
	return &FormatError{
		Field:  fmt.Sprintf("key %d, digit %d", galois, digit),
		Reason: err.Error(), kind: ErrFormat,
	}
}
