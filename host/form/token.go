package form

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// tokenLabel begins the text form of a token.
	tokenLabel = "cerberus-token-v1 "
	// tokenFileBytesMax bounds what is read of a token file.
	tokenFileBytesMax = 1024
	// proofLabel separates proofs from everything else that is made with a token's digest.
	proofLabel = "cerberus token proof v1"
)

// Token is the shared secret for bootstrapping or joining a cluster: 32 random bytes. Only
// [Token.Text] reveals it.
type Token struct{ secret [32]byte }

// NewToken generates a token from a secure source of random bytes.
func NewToken(random io.Reader) (Token, error) {
	var t Token
	if _, err := io.ReadFull(random, t.secret[:]); err != nil {
		return Token{}, fmt.Errorf("generate token: %w", err)
	}
	return t, nil
}

// ParseToken parses the result of [Token.Text], with or without a trailing newline.
func ParseToken(text string) (Token, error) {
	digits, ok := strings.CutPrefix(strings.TrimSuffix(text, "\n"), tokenLabel)
	var t Token
	if !ok || len(digits) != 2*len(t.secret) || strings.ToLower(digits) != digits {
		return Token{}, fmt.Errorf("%w: want %q followed by 64 hex digits", ErrToken, tokenLabel)
	}
	if _, err := hex.Decode(t.secret[:], []byte(digits)); err != nil {
		return Token{}, fmt.Errorf("%w: it is not hexadecimal", ErrToken)
	}
	return t, nil
}

// LoadToken reads a token file. The file's group may read it, as with secrets that Kubernetes or
// systemd mount; any wider access returns [ErrToken].
func LoadToken(path string) (Token, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Token{}, fmt.Errorf("open token file: %w", err)
	}
	// Windows has no such permission bits.
	if runtime.GOOS != "windows" && info.Mode().Perm()&0o037 != 0 {
		return Token{}, fmt.Errorf("%w: %s has mode %04o; only its owner and group may read it: "+
			"run chmod 640 on it", ErrToken, path, info.Mode().Perm())
	}
	if !info.Mode().IsRegular() || info.Size() > tokenFileBytesMax {
		return Token{}, fmt.Errorf("%w: %s is not a token file", ErrToken, path)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return Token{}, fmt.Errorf("read token file: %w", err)
	}
	text, err := ingest.Text(raw)
	if err != nil {
		return Token{}, fmt.Errorf("%w: %s: %w", ErrToken, path, err)
	}
	t, err := ParseToken(text)
	if err != nil {
		return Token{}, fmt.Errorf("%s: %w", path, err)
	}
	return t, nil
}

// Text returns the token as one line without its end. It is secret.
func (t Token) Text() string { return tokenLabel + hex.EncodeToString(t.secret[:]) }

// Secret returns the secret that a joining node sends. It is secret.
func (t Token) Secret() []byte { return t.secret[:] }

// Digest returns the SHA-256 of the secret, which an admin registers with the cluster. A party that
// knows the digest can prove so, but cannot join with it.
func (t Token) Digest() abi.Digest { return abi.SumDigest(t.secret[:]) }

// IsZero reports whether there is no token.
func (t Token) IsZero() bool { return t == Token{} }

// prove returns what from shows to the other node, and to nobody else, to prove that it knows
// a token's digest: HMAC-SHA-256 under the digest.
func prove(token abi.Digest, from, to abi.Address) []byte {
	mac := hmac.New(sha256.New, token[:])
	for _, part := range [][]byte{[]byte(proofLabel), from[:], to[:]} {
		mac.Write(binary.LittleEndian.AppendUint64(nil, uint64(len(part))))
		mac.Write(part)
	}
	return mac.Sum(nil)
}

// proven reports whether a proof is that of from for to.
func proven(proof []byte, token abi.Digest, from, to abi.Address) bool {
	return hmac.Equal(proof, prove(token, from, to))
}
