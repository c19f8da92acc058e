package secagg

import (
	"crypto/hpke"
	"crypto/rand"
	"fmt"
)

const (
	// envelopeBytes is the length of an encapsulation to a public key for ML-KEM-768 with X25519.
	envelopeBytes = 1120
	secretBytes   = 32
)

// Key is the secret of a key pair for envelopes or shares. Any 32 random bytes are one.
type Key [secretBytes]byte

// NewKey returns a random key.
func NewKey() Key {
	var k Key
	_, _ = rand.Read(k[:]) // never fails
	return k
}

// Public returns the encoding of the public key.
func (k Key) Public() []byte { return k.private().PublicKey().Bytes() }

func (k Key) private() hpke.PrivateKey { return must(hpke.MLKEM768X25519().NewPrivateKey(k[:])) }

// PublicKey is the key of an aggregator or a reader. Only [ParsePublicKey] makes one.
type PublicKey struct{ key hpke.PublicKey }

// ParsePublicKey decodes the result of [Key.Public].
func ParsePublicKey(b []byte) (PublicKey, error) {
	key, err := hpke.MLKEM768X25519().NewPublicKey(b)
	if err == nil {
		// A point of low order fails only when it is used. Failing here names the key's owner.
		_, _, err = hpke.NewSender(key, hpke.HKDFSHA256(), hpke.ExportOnly(), nil)
	}
	if err != nil {
		return PublicKey{}, fmt.Errorf("%w: %w", ErrKey, err)
	}
	return PublicKey{key}, nil
}
