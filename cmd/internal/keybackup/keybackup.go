package keybackup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// PassphraseBytesMin is the least that a new file takes.
	PassphraseBytesMin = 12
	// BytesMax bounds a file.
	BytesMax = 4 << 20
	// Work makes a guess at a passphrase take about a second.
	Work = 18
	// scryptWorkMax bounds what a file may make this machine compute.
	scryptWorkMax = 20
)

var (
	// ErrShort is returned for a new passphrase that is too easy to guess.
	ErrShort = errors.New("the passphrase is too short")
	// ErrFile is returned for what is no such file, or one under another passphrase.
	ErrFile = errors.New("cannot be decrypted")
)

// Passphrase is what opens a file: in the one form that files take it, and as it was saved or
// typed, since older files took it so. Two are equal if the same was typed.
type Passphrase struct{ normal, raw string }

// NewPassphrase takes the first line of a file, or what was typed.
func NewPassphrase(raw []byte) Passphrase {
	line := func(text string) string {
		first, _, _ := strings.Cut(text, "\n")
		return strings.TrimRight(first, "\r\n")
	}
	p := Passphrase{raw: line(string(raw))}
	p.normal = p.raw
	if text, err := ingest.Text(raw); err == nil {
		p.normal = line(text)
	}
	return p
}

// Check returns [ErrShort] for a passphrase that no new file should have.
func (p Passphrase) Check() error {
	if n := len(p.normal); n < PassphraseBytesMin {
		return fmt.Errorf("%w: it has %d bytes; use at least %d", ErrShort, n, PassphraseBytesMin)
	}
	return nil
}

// identities returns what to try on a file.
func (p Passphrase) identities() ([]age.Identity, error) {
	var out []age.Identity
	for _, text := range slices.Compact([]string{p.normal, p.raw}) {
		identity, err := age.NewScryptIdentity(text)
		if err != nil {
			return nil, err
		}
		identity.SetMaxWorkFactor(scryptWorkMax)
		out = append(out, identity)
	}
	return out, nil
}

// Seal returns a file with the key in it. work is the binary logarithm of what a guess at the
// passphrase takes: [Work], or less in tests.
func Seal(key []byte, p Passphrase, work int) ([]byte, error) {
	if err := p.Check(); err != nil {
		return nil, err
	}
	recipient, err := age.NewScryptRecipient(p.normal)
	if err != nil {
		return nil, fmt.Errorf("encrypt key: %w", err)
	}
	recipient.SetWorkFactor(work)
	var buf bytes.Buffer
	armored := armor.NewWriter(&buf)
	w, err := age.Encrypt(armored, recipient)
	if err != nil {
		return nil, fmt.Errorf("encrypt key: %w", err)
	}
	if _, err := w.Write(key); err != nil {
		return nil, fmt.Errorf("encrypt key: %w", err)
	}
	if err := errors.Join(w.Close(), armored.Close()); err != nil {
		return nil, fmt.Errorf("encrypt key: %w", err)
	}
	return buf.Bytes(), nil
}

// Open returns the key in a file. Errors wrap [ErrFile].
func Open(file []byte, p Passphrase) ([]byte, error) {
	if len(file) > BytesMax {
		return nil, fmt.Errorf("%w: it has more than %d bytes", ErrFile, BytesMax)
	}
	text, err := ingest.Text(file)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFile, err)
	}
	identities, err := p.identities()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFile, err)
	}
	r, err := age.Decrypt(armor.NewReader(strings.NewReader(text)), identities...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFile, err)
	}
	key, err := io.ReadAll(io.LimitReader(r, BytesMax))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFile, err)
	}
	return key, nil
}
