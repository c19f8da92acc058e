package list

import (
	"bytes"
	"crypto/sha3"
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	tagBytes = 8
	// valueEnd separates the fields of a value and pads it. UTF-8 never contains this byte.
	valueEnd = "\xff"

	keyLabel   = "cerberus/list/key/v1"
	entryLabel = "cerberus/list/entry/v1"
)

// keySeed determines the row, tags and pads of one key in one edition.
type keySeed [32]byte

func newKeySeed(salt *[32]byte, y *Output) keySeed {
	return keySeed(sha3.SumSHAKE256(slices.Concat([]byte(keyLabel), salt[:], y[:]), len(keySeed{})))
}

// row returns the key's row in a table whose number of rows is a power of two.
func (s *keySeed) row(rows int) int { return int(binary.BigEndian.Uint16(s[:])) * rows >> 16 }

// slot returns the tag of the key's entry j, followed by the pad of its value.
func (s *keySeed) slot(j, slotBytes int) []byte {
	return sha3.SumSHAKE256(slices.Concat([]byte(entryLabel), s[:], []byte{byte(j)}), slotBytes)
}

// encrypt returns the tag of the key's entry j, followed by its padded and encrypted value.
func (s *keySeed) encrypt(j, slotBytes int, value []byte) []byte {
	slot := s.slot(j, slotBytes)
	padded := bytes.Repeat([]byte(valueEnd), slotBytes-tagBytes)
	copy(padded, value)
	subtle.XORBytes(slot[tagBytes:], slot[tagBytes:], padded)
	return slot
}

// decrypt returns the padded value of the key's entry j, if the row has it.
func (s *keySeed) decrypt(j, slotBytes int, row []byte) (value []byte, found bool) {
	slot := s.slot(j, slotBytes)
	tag, at := binary.BigEndian.Uint64(slot), -1
	for i := 0; i < len(row); i += slotBytes {
		if binary.BigEndian.Uint64(row[i:]) == tag {
			at = i
		}
	}
	if at < 0 {
		return nil, false
	}
	value = slot[tagBytes:]
	subtle.XORBytes(value, value, row[at+tagBytes:at+slotBytes])
	return value, true
}

// lookup returns the padded values of all entries of the key, and whether some were dropped.
//
// If so, the index of the last entry is one higher. The flag thus takes no space, and only the
// holder of the key's output can see it.
func (s *keySeed) lookup(h *Header, row []byte) (values [][]byte, more bool) {
	for j := range h.EntriesPerKey() {
		value, found := s.decrypt(j, h.slotBytes(), row)
		if !found && j == h.EntriesPerKey()-1 {
			value, found = s.decrypt(j+1, h.slotBytes(), row)
			more = found
		}
		if !found {
			break
		}
		values = append(values, value)
	}
	return values, more
}

// RowOf returns the index of the row that holds the entries of a key, if it has any.
func (h *Header) RowOf(y Output) int {
	seed := newKeySeed(&h.Salt, &y)
	return seed.row(h.Rows)
}

// Digests holds the verified digests of the rows of an edition.
type Digests struct {
	digest abi.Digest
	blob   []byte
}

// ParseDigests verifies the blob [Header.DigestsBlob], which the caller must not change afterwards.
// It returns [ErrFormat] for any other bytes.
func (h *Header) ParseDigests(blob []byte) (*Digests, error) {
	if int64(len(blob)) != h.DigestsBlob().Bytes || !abi.SumDigest(blob).Equal(h.Digests) {
		return nil, fmt.Errorf("%w: the digests of its rows do not match its header", ErrFormat)
	}
	return &Digests{h.Digests, blob}, nil
}

// Row is a row that matches the author's digest. The zero Row answers no question.
type Row struct {
	digests abi.Digest
	index   int
	data    []byte
}

// Row verifies the bytes of a row, which the caller must not change afterwards. It returns [ErrRow]
// if they are not the author's.
func (d *Digests) Row(index int, data []byte) (Row, error) {
	if index < 0 || index >= len(d.blob)/abi.DigestBytes {
		return Row{}, fmt.Errorf("%w: the table has no such row", ErrRow)
	}
	if !abi.SumDigest(data).Equal(abi.Digest(d.blob[index*abi.DigestBytes:])) {
		return Row{}, fmt.Errorf("%w: it does not match the author's digest", ErrRow)
	}
	return Row{d.digest, index, data}, nil
}
