package replies

import (
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"golang.org/x/crypto/chacha20poly1305"
)

const (
	formatVersion = 1
	// prefixBytes is the length of the version and the nonce, which identify a write.
	prefixBytes                 = 1 + chacha20poly1305.NonceSizeX
	headerBytes, rowHeaderBytes = 64, 12
	rowsMax                     = 1 << 16
)

// An entry is the state of one key. docs/FORMATS.md has its encoding.
type entry struct {
	header

	rows []row
}

type header struct {
	Digest [sha256.Size]byte
	// Owner is the ID of the current claim, and Replaced that of the last one that was reported as
	// lost. Zero means none.
	Owner, Replaced uint64
	// Price is the owner's price for a row.
	Price          uint64
	Rows, RowBytes uint32
}

// A row has a final result and the ID of the claim that stored it. An open row is zero.
type row struct {
	writer uint64
	result []byte
}

// entrySize returns the length of a padded and encrypted entry.
func entrySize(rows, rowBytes int) int {
	return prefixBytes + headerBytes + rows*(rowHeaderBytes+rowBytes) + chacha20poly1305.Overhead
}

// openRows counts the rows without a result.
func (e *entry) openRows() int {
	n := 0
	for _, r := range e.rows {
		if r.writer == 0 {
			n++
		}
	}
	return n
}

func (e *entry) encode(padded bool) []byte {
	out, _ := binary.Append(nil, binary.BigEndian, &e.header) // A header has a fixed size.
	padding := 0
	for _, r := range e.rows {
		out = binary.BigEndian.AppendUint64(out, r.writer)
		out = binary.BigEndian.AppendUint32(out, uint32(len(r.result)))
		out = append(out, r.result...)
		padding += int(e.RowBytes) - len(r.result)
	}

	if padded {
		out = append(out, make([]byte, max(padding, 0))...)
	}
	return out
}

func decodeEntry(data []byte, padded bool) (*entry, error) {
	e := new(entry)
	if _, err := binary.Decode(data, binary.BigEndian, &e.header); err != nil {
		return nil, ErrInvalid
	}
	data = data[headerBytes:]
	if e.Rows > rowsMax || int(e.Rows) > len(data)/rowHeaderBytes {
		return nil, ErrInvalid
	}
	if padded && int64(len(data)) != int64(e.Rows)*(rowHeaderBytes+int64(e.RowBytes)) {
		return nil, ErrInvalid
	}

	e.rows = make([]row, e.Rows)
	for i := range e.rows {
		if len(data) < rowHeaderBytes {
			return nil, ErrInvalid
		}
		writer := binary.BigEndian.Uint64(data)
		n := binary.BigEndian.Uint32(data[8:])
		data = data[rowHeaderBytes:]
		if int64(n) > int64(len(data)) || writer == 0 && n > 0 {
			return nil, ErrInvalid
		}

		if writer != 0 {
			e.rows[i] = row{writer, data[:n:n]}
		}
		data = data[n:]
	}
	return e, nil
}

// keys names and encrypts entries.
type keys struct {
	naming []byte
	aead   cipher.AEAD
}

func deriveKeys(secret []byte) keys {
	// Both functions fail only for other lengths.
	both, _ := hkdf.Key(sha256.New, secret, nil, "cerberus replies v1", 64)
	aead, _ := chacha20poly1305.NewX(both[32:])
	return keys{both[:32], aead}
}

func (k keys) name(r Request) Name {
	mac := hmac.New(sha256.New, k.naming)
	for _, part := range []string{r.Cluster, r.Model, r.Key} {
		fmt.Fprintf(mac, "%d:%s", len(part), part)
	}
	return Name(mac.Sum(nil))
}

func (k keys) seal(name Name, plaintext []byte) []byte {
	out := make([]byte, prefixBytes, prefixBytes+len(plaintext)+k.aead.Overhead())
	out[0] = formatVersion
	_, _ = rand.Read(out[1:]) // It never fails.
	return k.aead.Seal(out, out[1:], plaintext, name[:])
}

func (k keys) open(name Name, value []byte, padded bool) (*entry, error) {
	if len(value) < prefixBytes || value[0] != formatVersion {
		return nil, ErrInvalid
	}

	plaintext, err := k.aead.Open(nil, value[1:prefixBytes], value[prefixBytes:], name[:])
	if err != nil {
		return nil, ErrInvalid
	}
	return decodeEntry(plaintext, padded)
}
