package identity

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"

	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// keyFileMode keeps a key file to its owner.
	keyFileMode fs.FileMode = 0o600
	// keyFileBytesMax bounds what is read of a key file.
	keyFileBytesMax = 1024
)

// LoadOrCreateKey reads the key file, or generates a key and writes it if the file does not exist.
// The file must be private to its owner; otherwise the error is [ErrKey] and names the command
// that fixes it. created reports whether the key is new.
func LoadOrCreateKey(path string, random io.Reader) (key *Key, created bool, err error) {
	key, err = LoadKey(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return key, false, err
	}
	key, err = GenerateKey(random)
	if err != nil {
		return nil, false, err
	}
	if err := atomicfile.Create(path, key.Marshal(), keyFileMode); err != nil {
		return nil, false, fmt.Errorf("write key file: %w", err)
	}
	return key, true, nil
}

// LoadKey reads a key file. It returns an error that wraps fs.ErrNotExist if there is none, and
// [ErrKey] if it is malformed, not a regular file, or readable by other users.
func LoadKey(path string) (*Key, error) {
	text, err := readSecret(path, ErrKey)
	if err != nil {
		return nil, err
	}
	key, err := ParseKey(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return key, nil
}

// readSecret reads a small file that only its owner may read; what is wrong with it is of
// the given kind.
func readSecret(path string, kind error) ([]byte, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return nil, fmt.Errorf("open secret file: %w", err)
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%w: %s is not a regular file", kind, path)
	}
	// Windows has no such permission bits.
	if runtime.GOOS != "windows" && info.Mode().Perm()&0o077 != 0 {
		return nil, fmt.Errorf("%w: %s is accessible to other users; run chmod 600 on it", kind, path)
	}
	if info.Size() > keyFileBytesMax {
		return nil, fmt.Errorf("%w: %s has %d bytes", kind, path, info.Size())
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read secret file: %w", err)
	}
	text, err := ingest.Text(raw)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", kind, path, err)
	}
	return []byte(text), nil
}
