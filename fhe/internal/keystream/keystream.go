// Package keystream samples the polynomials of ciphertexts in the conjugate-invariant ring from
// AES-256 in counter mode, which is several times as fast as SHAKE.
package keystream

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// batch is the number of samples that are drawn at once.
const batch = 256

// newStream returns the stream whose key is the digest of the arguments. Its counter starts at 0.
func newStream(label string, seed [32]byte, index int, q uint64) cipher.Stream {
	le := binary.LittleEndian
	key := abi.LabelledDigest(label, seed[:], le.AppendUint64(le.AppendUint64(nil, uint64(index)), q))
	block, _ := aes.NewCipher(key[:])                        // The key has a valid length.
	return cipher.NewCTR(block, make([]byte, aes.BlockSize)) // A key has only one stream.
}

// Uniform fills dst with the residues modulo q of component 1 of the ciphertext with that seed and
// index. It cuts its stream into candidates as rns.ExpandUniform does.
func Uniform(dst []uint64, q uint64, seed [32]byte, index int) {
	stream, width := newStream("cerberus/ciphertext/aes/v1", seed, index, q), bits.Len64(q-1)
	size, mask := (width+7)/8, uint64(1)<<width-1
	var buffer [8 * batch]byte
	for len(dst) > 0 {
		data := buffer[:size*min(batch, len(dst))]
		clear(data)
		stream.XORKeyStream(data, data)
		dst = dst[accept(dst[:len(data)/size], &buffer, size, mask, q):]
	}
}

// accept reads len(dst) candidates, stores those below q, and returns their number. Inlined, its
// loop would not have enough registers.
//
//go:noinline
func accept(dst []uint64, data *[8 * batch]byte, size int, mask, q uint64) (kept int) {
	for at := 0; at < size*len(dst); at += size {
		x := binary.LittleEndian.Uint64(data[at:at+8]) & mask
		dst[kept] = x
		kept += int((x - q) >> 63)
	}
	return kept
}

// Gaussian fills dst with the errors of the ciphertext with that index, in two's complement. They
// are normal with deviation 3.2, rounded, and limited to 19 in absolute value. The seed must be
// secret. No branch or address of the sampling depends on an error.
func Gaussian(dst []uint64, seed [32]byte, index int) {
	// tails[k] is 2^63 times the probability of an absolute value above k.
	tails := [...]uint64{
		0x701b6498237ea800, 0x51d2e3c3ad576800, 0x37a2ca5d4048c400, 0x23148cd1e8dd2c00,
		0x146f68712ec84e00, 0x0af6e759d9e46300, 0x0567c7e6b9ba9940, 0x0271929b05fa4ac0,
		0x0102ea98e1f7c300, 0x0061fb1794cfcd2c, 0x0021dd777aa27992, 0x000aae49e1bc861b,
		0x000312581ba070d0, 0x0000ce132fa3b857, 0x0000312feb9e767f, 0x00000ab022a4240b,
		0x0000021d0bf03ad4, 0x00000061540f1242, 0x0000000fec4ec9b1,
	}
	stream := newStream("cerberus/ciphertext/error/v1", seed, index, 0)
	var buffer [8 * batch]byte
	defer clear(buffer[:])
	for i := range dst {
		if i%batch == 0 {
			clear(buffer[:])
			stream.XORKeyStream(buffer[:], buffer[:])
		}
		x := binary.LittleEndian.Uint64(buffer[i%batch*8:])
		uniform, sign, size := x>>1, -(x & 1), uint64(0)
		for _, tail := range &tails {
			size += (uniform - tail) >> 63
		}
		dst[i] = (size ^ sign) - sign
	}
}

// Binomial is like [Gaussian] for centred binomial errors, which are faster to sample. Each is
// the number of ones among 42 random bits, minus 21, and so has the variance 10.5.
func Binomial(dst []uint64, seed [32]byte, index int) {
	const coins, size = 42, 6

	stream := newStream("cerberus/ciphertext/binomial/v1", seed, index, 0)
	var buffer [8 * batch]byte
	defer clear(buffer[:])

	for part := range slices.Chunk(dst, batch) {
		data := buffer[:size*len(part)]
		clear(data)
		stream.XORKeyStream(data, data)

		for i := range part {
			part[i] = ones(binary.LittleEndian.Uint64(buffer[size*i:])&(1<<coins-1)) - coins/2
		}
	}
}

// ones counts the set bits of x. Unlike [bits.OnesCount64] on some processors, it uses no table.
func ones(x uint64) uint64 {
	x -= x >> 1 & 0x5555555555555555
	x = x&0x3333333333333333 + x>>2&0x3333333333333333
	x = (x + x>>4) & 0x0f0f0f0f0f0f0f0f
	return x * 0x0101010101010101 >> 56
}
