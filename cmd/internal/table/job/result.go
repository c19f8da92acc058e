package job

import (
	"bytes"
	"compress/flate"
	"crypto/rand"
	"encoding/json"
	"errors"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
)

const (
	formatVersion = 1
	// headerBytes is the length of the version and the nonce.
	headerBytes = 1 + chacha20poly1305.NonceSizeX
	// plaintextBytesMax is the plaintext of the largest file.
	plaintextBytesMax = fileBytesMax - headerBytes - chacha20poly1305.Overhead
)

// A Result has consecutive rows of a job's result.
type Result struct {
	// Rows has an object of JSON for each row, and Refused counts those without an answer.
	Rows    []json.RawMessage `json:"rows"`
	Refused int               `json:"refused"`
	// Safeguards hold for all rows. They are nil in the files of earlier releases.
	Safeguards *safeguard.Set `json:"safeguards,omitempty"`
}

func (r *Result) add(next Result) {
	r.Safeguards = r.safeguardsWith(next)
	r.Rows = append(r.Rows, next.Rows...)
	r.Refused += next.Refused
}

// encrypt returns the file for some rows at a position in an entry. rowBytes is [RowBytes].
func (k Keys) encrypt(name Name, position string, r Result, rowBytes int) ([]byte, error) {
	var compressed bytes.Buffer
	compressor, _ := flate.NewWriter(&compressed, flate.BestSpeed) // The level is valid.
	if err := errors.Join(json.NewEncoder(compressor).Encode(r), compressor.Close()); err != nil {
		return nil, err
	}

	size := paddedBytes(len(r.Rows), rowBytes, compressed.Len())
	file := make([]byte, headerBytes+size, headerBytes+size+k.aead.Overhead())
	header, plaintext := file[:headerBytes], file[headerBytes:]
	copy(plaintext, compressed.Bytes())

	header[0] = formatVersion
	_, _ = rand.Read(header[1:]) // It never fails.
	return k.aead.Seal(header, header[1:], plaintext, associatedData(name, position)), nil
}

// decrypt reverses encrypt. It decompresses only authenticated data, which this identity wrote.
func (k Keys) decrypt(name Name, position string, file []byte) (r Result, ok bool) {
	if len(file) < headerBytes || file[0] != formatVersion {
		return r, false
	}

	nonce, ciphertext := file[1:headerBytes], file[headerBytes:]
	plaintext, err := k.aead.Open(nil, nonce, ciphertext, associatedData(name, position))
	if err != nil {
		return r, false
	}

	err = json.NewDecoder(flate.NewReader(bytes.NewReader(plaintext))).Decode(&r)
	return r, err == nil && len(r.Rows) > 0
}

func associatedData(name Name, position string) []byte {
	return []byte(name.String() + "/" + position)
}
