package blob

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/cerberus-host/cerberus/abi"
)

// The sidecar of an upload is a header of 80 bytes and one digest of 32 bytes for each
// chunk, zero for a chunk that has not arrived. The header is, little endian:
//
//	 0  8 bytes  "CBUPLD02"; "CBUPLD01" if its chunks have [ChunkBytes]
//	 8 32 bytes  digest of the blob
//	40  8 bytes  size of the blob
//	48 20 bytes  owner
//	68  1 byte   kind
//	69  3 bytes  zero
//	72  4 bytes  length of a chunk; zero in version 1
//	76  4 bytes  CRC-32C of the bytes before
const (
	sidecarMagic1      = "CBUPLD01"
	sidecarMagic       = "CBUPLD02"
	sidecarHeaderBytes = 80
	sidecarChunkOffset = 72
	sidecarSumOffset   = sidecarHeaderBytes - 4
)

// Upload describes an upload: the announced blob, and the owner who may fill it.
type Upload struct {
	Digest abi.Digest
	// Bytes is the size of the blob, 1 to [BytesMax].
	Bytes int64
	// Kind is the caller's type tag for the blob; the store only keeps it.
	Kind  uint8
	Owner abi.Address
	// Posted says that the chunks come in messages of clients and have [PostedBytes].
	Posted bool
	// Owed says that an accepted task needs the blob, which may then use a part of the floor. It is
	// not stored.
	Owed bool
}

// UploadID names an upload. It follows from the upload's description, so that repeating
// [Store.Start] resumes the upload, also after a restart.
type UploadID [16]byte

// ID returns the upload's id, which does not depend on the length of its chunks.
func (u Upload) ID() UploadID {
	u.Posted = false
	d := abi.LabelledDigest("cerberus upload v1", u.header())
	return UploadID(d[:16])
}

// chunkMax returns the length of every chunk but the last.
func (u Upload) chunkMax() int64 {
	if u.Posted {
		return PostedBytes
	}
	return ChunkBytes
}

// chunks returns the number of chunks.
func (u Upload) chunks() int { return int((u.Bytes + u.chunkMax() - 1) / u.chunkMax()) }

// chunkBytes returns the length of chunk i; the last one may be shorter.
func (u Upload) chunkBytes(i int) int {
	return int(min(u.chunkMax(), u.Bytes-int64(i)*u.chunkMax()))
}

func (u Upload) header() []byte {
	b := make([]byte, sidecarHeaderBytes)
	copy(b, sidecarMagic1)
	if u.Posted {
		copy(b, sidecarMagic)
		binary.LittleEndian.PutUint32(b[sidecarChunkOffset:], PostedBytes)
	}
	copy(b[8:], u.Digest[:])
	binary.LittleEndian.PutUint64(b[40:], uint64(u.Bytes))
	copy(b[48:], u.Owner[:])
	b[68] = u.Kind
	binary.LittleEndian.PutUint32(b[sidecarSumOffset:], sidecarSum(b))
	return b
}

func sidecarSum(header []byte) uint32 {
	return crc32.Checksum(header[:sidecarSumOffset], crc32.MakeTable(crc32.Castagnoli))
}

// sidecar returns the sidecar of an upload of which nothing has arrived.
func (u Upload) sidecar() []byte {
	return append(u.header(), make([]byte, u.chunks()*abi.DigestBytes)...)
}

// sidecarOffset is where the digest of chunk i stands in the sidecar.
func sidecarOffset(i int) int64 { return sidecarHeaderBytes + int64(i)*abi.DigestBytes }

// parseSidecar reads a sidecar strictly.
func parseSidecar(b []byte) (Upload, []abi.Digest, error) {
	if len(b) < sidecarHeaderBytes {
		return Upload{}, nil, fmt.Errorf("%w: a sidecar of %d bytes", ErrLayout, len(b))
	}
	u := Upload{
		Digest: abi.Digest(b[8:40]),
		Bytes:  int64(binary.LittleEndian.Uint64(b[40:])),
		Kind:   b[68],
		Owner:  abi.Address(b[48:68]),
		Posted: string(b[:len(sidecarMagic)]) == sidecarMagic,
	}
	if u.Bytes < 1 || u.Bytes > BytesMax || !bytes.Equal(b[:sidecarHeaderBytes], u.header()) {
		return Upload{}, nil, fmt.Errorf("%w: a sidecar with a corrupt header", ErrLayout)
	}
	rest := b[sidecarHeaderBytes:]
	if len(rest) != u.chunks()*abi.DigestBytes {
		return Upload{}, nil, fmt.Errorf("%w: a sidecar with %d bytes for %d chunks", ErrLayout,
			len(rest), u.chunks())
	}
	chunks := make([]abi.Digest, u.chunks())
	for i := range chunks {
		chunks[i] = abi.Digest(rest[i*abi.DigestBytes:])
	}
	return u, chunks, nil
}
