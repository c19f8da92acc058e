package credential

import (
	"crypto/sha3"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
)

const (
	keyPrefix     = "member-"
	checksumBytes = 4
)

// Secret is a member's secret for one issuer. Any 32 random bytes are a valid secret.
type Secret [32]byte

// Key returns the public key that the issuer lists.
func (s Secret) Key() Key {
	key := compress(fr.NewElement(keyLabel), s.scalar())
	return key.Bytes()
}

// Nullifier returns the member's only nullifier for a study. Without the secret, nullifiers cannot
// be linked to each other or to the key.
func (s Secret) Nullifier(study abi.Digest) Nullifier {
	n := compress(compress(fr.NewElement(nullifierLabel), s.scalar()), studyScalar(study))
	return n.Bytes()
}

// Account returns the key that signs the member's contribution to a study and receives the pay.
func (s Secret) Account(study abi.Digest) *identity.Key {
	seed := abi.LabelledDigest("cerberus member account v1", s[:], study[:])
	stream := sha3.NewSHAKE256()
	_, _ = stream.Write(seed[:])
	key, _ := identity.GenerateKey(stream) // reading from SHAKE cannot fail
	return key
}

// Format keeps the secret out of logs and error messages.
func (Secret) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte("[member secret]")) }

func (s Secret) scalar() fr.Element { return hashToField("cerberus member secret v1", s[:]) }

func studyScalar(study abi.Digest) fr.Element {
	return hashToField("cerberus member study v1", study[:])
}

// hashToField hashes before it reduces, so that inputs which differ by the modulus do not collide.
func hashToField(label string, b []byte) fr.Element {
	digest := abi.LabelledDigest(label, b)
	return *new(fr.Element).SetBytes(digest[:])
}

// Key is a member's public key: an element of BN254's scalar field, big-endian.
type Key [fr.Bytes]byte

// ParseKey parses the form of [Key.String], whose checksum catches typing errors.
func ParseKey(text string) (Key, error) {
	const digits = 2 * (fr.Bytes + checksumBytes)
	rest, ok := strings.CutPrefix(text, keyPrefix)
	if !ok || len(rest) != digits {
		return Key{}, fmt.Errorf("%w: want %q followed by %d hex digits", ErrKey, keyPrefix, digits)
	}
	raw, err := hex.DecodeString(rest)
	if err != nil || Key(raw).String() != text || !canonical(raw[:fr.Bytes]) {
		return Key{}, fmt.Errorf("%w: a character is wrong; copy the key again", ErrKey)
	}
	return Key(raw), nil
}

// String returns the text that a member sends to the issuer.
func (k Key) String() string {
	sum := abi.LabelledDigest("cerberus member key v1", k[:])
	return keyPrefix + hex.EncodeToString(k[:]) + hex.EncodeToString(sum[:checksumBytes])
}

// MarshalText implements [encoding.TextMarshaler].
func (k Key) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (k *Key) UnmarshalText(text []byte) (err error) {
	*k, err = ParseKey(string(text))
	return err
}

// Nullifier marks a member's one contribution to a study. It is an element of BN254's scalar
// field, big-endian and below the modulus, so equal nullifiers have equal bytes.
type Nullifier [fr.Bytes]byte

// ParseNullifier checks that b is a nullifier in its canonical form.
func ParseNullifier(b []byte) (Nullifier, error) {
	if !canonical(b) {
		return Nullifier{}, fmt.Errorf("%w: want %d bytes below the field's modulus", ErrNullifier,
			fr.Bytes)
	}
	return Nullifier(b), nil
}

func canonical(b []byte) bool { return new(fr.Element).SetBytesCanonical(b) == nil }

// Member is one entry of a list. Values has the attributes in the order of the list's names, and
// then zeros.
type Member struct {
	Key    Key
	Values [Attributes]uint32
}

// Ranges has the least and the greatest admitted value of each attribute.
type Ranges [Attributes][2]uint32

// Fit reports whether all of a member's attributes are within their ranges.
func (r Ranges) Fit(m Member) bool {
	for i, v := range m.Values {
		if v < r[i][0] || v > r[i][1] {
			return false
		}
	}
	return true
}
