package mask

import "encoding/binary"

// Residues are packed as in package rns: a stream of bits, least significant first. The functions
// here take the same time for all values, and accept only canonical residues.

const (
	// pairBytes is the length of two wide residues, and quadBytes that of four narrow ones.
	pairBytes = 2 * qBits / 8
	quadBytes = 4 * tBits / 8
	polyBytes = degree / 2 * pairBytes
)

// wideBytes returns the length of an even number of wide residues.
func wideBytes(n int) int { return n / 2 * pairBytes }

// vectorBytes returns the length of n narrow residues, which are padded with zeros to a multiple
// of four.
func vectorBytes(n int) int { return ceilDiv(n, 4) * quadBytes }

// packWide writes an even number of wide residues.
func packWide(dst []byte, src []uint64) {
	for ; len(src) >= 2; dst, src = dst[pairBytes:], src[2:] {
		pair := (*[pairBytes]byte)(dst)
		binary.LittleEndian.PutUint64(pair[:], src[0]|src[1]<<44)
		binary.LittleEndian.PutUint32(pair[7:], uint32(src[1]>>12))
	}
}

// unpackWide reads an even number of wide residues. It returns 0 if all are canonical.
func unpackWide(dst []uint64, src []byte) (invalid uint64) {
	for ; len(dst) >= 2; dst, src = dst[2:], src[pairBytes:] {
		pair := (*[pairBytes]byte)(src)
		x := binary.LittleEndian.Uint64(pair[:]) & (1<<qBits - 1)
		y := binary.LittleEndian.Uint64(pair[3:]) >> 20
		dst[0], dst[1] = x, y
		invalid |= (q - 1 - x) | (q - 1 - y)
	}
	return invalid >> 63
}

// packVector writes narrow residues and their padding.
func packVector(dst []byte, src []uint32) {
	for ; len(src) >= 4; dst, src = dst[quadBytes:], src[4:] {
		quad := (*[quadBytes]byte)(dst)
		a, b, c, d := uint64(src[0]), uint64(src[1]), uint64(src[2]), uint64(src[3])
		binary.LittleEndian.PutUint64(quad[:], a|b<<26|c<<52)
		binary.LittleEndian.PutUint64(quad[5:], b>>14|c<<12|d<<38)
	}
	if len(src) > 0 {
		var last [4]uint32
		copy(last[:], src)
		packVector(dst, last[:])
	}
}

// unpackVector reads narrow residues. It returns 0 if all are canonical and the padding is zero.
func unpackVector(dst []uint32, src []byte) (invalid uint64) {
	const low = 1<<tBits - 1
	for ; len(dst) >= 4; dst, src = dst[4:], src[quadBytes:] {
		quad := (*[quadBytes]byte)(src)
		x, y := binary.LittleEndian.Uint64(quad[:]), binary.LittleEndian.Uint64(quad[5:])
		a, b, c, d := x&low, x>>26&low, y>>12&low, y>>38
		dst[0], dst[1], dst[2], dst[3] = uint32(a), uint32(b), uint32(c), uint32(d)
		invalid |= (t - 1 - a) | (t - 1 - b) | (t - 1 - c) | (t - 1 - d)
	}
	invalid >>= 63
	if len(dst) > 0 {
		var last [4]uint32
		invalid |= unpackVector(last[:], src)
		for _, padding := range last[copy(dst, last[:]):] {
			invalid |= uint64(padding)
		}
	}
	return invalid
}
