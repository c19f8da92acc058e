package abi

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"strings"
)

// ErrChecksum is returned, together with [ErrID], for an address in mixed case whose capitals are
// not its checksum according to EIP-55.
var ErrChecksum = errors.New("wrong checksum (EIP-55)")

// verifyChecksum returns a unless its 40 hex digits are in mixed case and have a wrong checksum.
func verifyChecksum(a Address, digits string) (Address, error) {
	lower := strings.ToLower(digits)
	if digits == lower || digits == strings.ToUpper(digits) {
		return a, nil
	}
	hash := keccak256(lower)
	for i := range len(digits) {
		capital := lower[i] >= 'a' && hash[i/2]<<(4*(i%2)) >= 0x80
		if capital != (digits[i] != lower[i]) {
			// The error omits the right capitals: with them, a mistyped address would pass.
			return Address{}, fmt.Errorf("%w: 0x%s has a %w, so it is probably mistyped: copy the "+
				"address again from its source", ErrID, digits, ErrChecksum)
		}
	}
	return a, nil
}

// keccak256 returns the Keccak-256 hash of fewer than 136 bytes. Guests compile this package, so it
// imports only the standard library, which lacks Keccak's original padding.
func keccak256(text string) (hash [32]byte) {
	var block [136]byte
	block[copy(block[:], text)] = 0x01
	block[len(block)-1] |= 0x80
	var lanes [25]uint64
	for i := range len(block) / 8 {
		lanes[i] = binary.LittleEndian.Uint64(block[8*i:])
	}
	keccakF(&lanes)
	for i := range len(hash) / 8 {
		binary.LittleEndian.PutUint64(hash[8*i:], lanes[i])
	}
	return hash
}

// keccakF applies Keccak-f[1600] (FIPS 202, section 3). Lane (x, y) is a[x+5*y].
func keccakF(a *[25]uint64) {
	lfsr := byte(1)
	for range 24 {
		var parity [5]uint64 // θ
		for i, lane := range a {
			parity[i%5] ^= lane
		}
		for i := range a {
			a[i] ^= parity[(i+4)%5] ^ bits.RotateLeft64(parity[(i+1)%5], 1)
		}
		b := [25]uint64{a[0]} // ρ and π
		for t, x, y := 1, 1, 0; t <= 24; t++ {
			lane := bits.RotateLeft64(a[x+5*y], t*(t+1)/2)
			x, y = y, (2*x+3*y)%5
			b[x+5*y] = lane
		}
		for i := range a { // χ
			row := i - i%5
			a[i] = b[i] ^ (^b[row+(i+1)%5] & b[row+(i+2)%5])
		}
		for j := range 7 { // ι
			a[0] ^= uint64(lfsr&1) << (1<<j - 1)
			lfsr = lfsr<<1 ^ (lfsr>>7)*0x71
		}
	}
}
