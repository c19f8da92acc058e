package mask

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"

	"golang.org/x/crypto/chacha20"
	"golang.org/x/sys/cpu"
)

// stream expands a seed into pseudorandom bytes. It cannot be rewound.
type stream struct{ cipher cipher.Stream }

// newStream uses AES-256 in counter mode where the processor implements it, and ChaCha20 elsewhere,
// because AES in software reads tables at secret addresses. A stream never leaves its process, so
// machines need not agree.
func newStream(seed *[32]byte) (stream, error) {
	return newCipherStream(seed, cpu.X86.HasAES || cpu.ARM64.HasAES)
}

func newCipherStream(seed *[32]byte, useAES bool) (stream, error) {
	if !useAES {
		c, err := chacha20.NewUnauthenticatedCipher(seed[:], make([]byte, chacha20.NonceSize))
		return stream{c}, err
	}
	block, err := aes.NewCipher(seed[:])
	if err != nil {
		return stream{}, err
	}
	// Every seed is fresh, so the counter may start at zero.
	return stream{cipher.NewCTR(block, make([]byte, aes.BlockSize))}, nil
}

func (s stream) read(dst []byte) {
	clear(dst)
	s.cipher.XORKeyStream(dst, dst)
}

// mask fills dst with uniform narrow residues. scratch has four bytes for each.
func (s stream) mask(dst []uint32, scratch []byte) {
	scratch = scratch[:4*len(dst)]
	s.read(scratch)
	for i := range dst {
		word := scratch[4*i:][:4]
		for {
			if dst[i] = binary.LittleEndian.Uint32(word) & (1<<tBits - 1); dst[i] < t {
				break
			}
			s.read(word)
		}
	}
}

// ternary fills dst with wide residues that are uniform among -1, 0 and 1. scratch has a byte for
// each.
func (s stream) ternary(dst []uint64, scratch []byte) {
	scratch = scratch[:len(dst)]
	s.read(scratch)
	for i := range dst {
		for scratch[i] == 255 {
			s.read(scratch[i : i+1])
		}
		dst[i] = liftQ(int64(uint32(scratch[i])%3) - 1)
	}
}
