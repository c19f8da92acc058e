package secagg

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hpke"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	tagBytes   = 16
	nonceBytes = 12
	// wrappedBytes is the length of a share's key, encrypted to one reader.
	wrappedBytes = envelopeBytes + secretBytes + tagBytes
)

// SealedBytes returns the length of a share that is sealed to the given number of readers.
func (s Shape) SealedBytes(readers int) int {
	return readers*wrappedBytes + nonceBytes + s.width()*fr.Bytes + tagBytes
}

// Seal encrypts the share of the aggregator with the given index under a fresh key, and that key to
// each reader.
func (s *Scheme) Seal(aggregator int, readers []PublicKey, share fr.Vector) ([]byte, error) {
	key := NewKey()
	sealed := make([]byte, 0, s.SealedBytes(len(readers)))
	for _, r := range readers {
		wrapped, err := hpke.Seal(r.key, hpke.HKDFSHA256(), hpke.AES256GCM(),
			s.shareContext(aggregator), key[:])
		if err != nil {
			return nil, fmt.Errorf("seal a share: %w", err)
		}
		sealed = append(sealed, wrapped...)
	}
	return newAEAD(key).Seal(sealed, nil, AppendVector(nil, share), nil), nil
}

// Unseal decrypts a share for the reader with the given index among that many readers.
func (s *Scheme) Unseal(
	aggregator, reader, readers int, key Key, sealed []byte,
) (fr.Vector, error) {
	if len(sealed) != s.SealedBytes(readers) {
		return nil, ErrFormat
	}
	secret, err := hpke.Open(key.private(), hpke.HKDFSHA256(), hpke.AES256GCM(),
		s.shareContext(aggregator), sealed[reader*wrappedBytes:][:wrappedBytes])
	if err != nil {
		return nil, ErrSealed
	}
	plain, err := newAEAD(Key(secret)).Open(nil, nil, sealed[readers*wrappedBytes:], nil)
	if err != nil {
		return nil, ErrSealed
	}
	return ParseVector(plain)
}

func (s *Scheme) shareContext(aggregator int) []byte {
	d := abi.LabelledDigest("cerberus study sealed share v1", s.study[:], s.Aggregators[aggregator][:])
	return d[:]
}

func newAEAD(key Key) cipher.AEAD {
	return must(cipher.NewGCMWithRandomNonce(must(aes.NewCipher(key[:]))))
}
