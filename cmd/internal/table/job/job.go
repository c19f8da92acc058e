// Package job identifies work by its content, so that a table that is asked again is not paid for
// again.
//
// A job's [Name] is an HMAC of its input, its model and its options. It names the output of
// "cerberus ask --out-dir", and an [Entry] in the cache of a scorer. The key comes from the
// client's identity, so a reader of the directory cannot test a guess of the input.
// docs/FORMATS.md specifies the names and the files.
package job

import (
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
)

// A Name identifies a job.
type Name [16]byte

// String returns the name in hex.
func (n Name) String() string { return hex.EncodeToString(n[:]) }

// A Spec has everything that a job's result depends on. The choice of a protocol and of a block
// size is absent, so that a restart can change them.
type Spec struct {
	// Input is the digest of the table.
	Input abi.Digest
	// Module identifies the model. Author is the signer of its seal, or zero for a public Brain.
	Module abi.Digest
	Author abi.Address
	// Open contributes its [Spec.Safeguards], so that a result that was accepted under weaker options
	// is not returned to a stricter client.
	Open client.OpenOptions
	// Options describe how the table is read and how its result is written.
	Options []string
}

// NewSpec returns the Spec for a Brain that was opened with the given options.
func NewSpec(b *client.Brain, open client.OpenOptions, input abi.Digest, options ...string) Spec {
	s := Spec{Input: input, Module: b.Module(), Open: open, Options: options}
	if b.Sealed() {
		s.Author = b.Seal().Author
	}
	return s
}

// Safeguards returns the options that make the job's result safe.
func (s Spec) Safeguards() safeguard.Set { return safeguard.Of(s.Open, !s.Author.IsZero()) }

// Keys name the jobs of one identity, and encrypt their results.
type Keys struct {
	naming []byte
	aead   cipher.AEAD
}

// KeysOf returns the keys of a client's identity. Their secret is a signature, which is
// deterministic and never leaves the process.
func KeysOf(c *client.Client) Keys {
	secret := c.Sign(abi.LabelledDigest("cerberus jobs secret v1"))
	return deriveKeys(secret[:])
}

func deriveKeys(secret []byte) Keys {
	// Both functions fail only for other lengths.
	both, _ := hkdf.Key(sha256.New, secret, nil, "cerberus jobs v1", 64)
	aead, _ := chacha20poly1305.NewX(both[32:])
	return Keys{both[:32], aead}
}

// Name returns the name of a job.
func (k Keys) Name(s Spec) Name {
	parts := [][]byte{s.Input[:], s.Module[:], s.Author[:], []byte(s.Safeguards().String())}
	for _, option := range s.Options {
		parts = append(parts, []byte(option))
	}
	digest := abi.LabelledDigest("cerberus job v1", parts...)

	mac := hmac.New(sha256.New, k.naming)
	mac.Write(digest[:])
	return Name(mac.Sum(nil))
}
