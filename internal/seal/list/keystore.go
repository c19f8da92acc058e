package list

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

const (
	// KeyLifetime is how long new editions of a list use the same secret key. A client's question
	// opens its key in all of them, and quotas count per secret key.
	KeyLifetime = 30 * 24 * time.Hour

	keyFormat = 1
)

// StoredKey is the record that an author keeps of a list, in HOME/lists/NAME.key.
type StoredKey struct {
	Key     *SecretKey
	Created time.Time
	// Edition is the number of the last edition that was built.
	Edition uint64
	// Columns are the key columns of that edition. Release 872348e did not store them.
	Columns []Column
}

// keyFile is the JSON form of a [StoredKey].
type keyFile struct {
	Format  int       `json:"format"`
	Secret  []byte    `json:"secret"`
	Created time.Time `json:"created"`
	Edition uint64    `json:"edition"`
	Columns []Column  `json:"columns,omitempty"`
}

func keyPath(home, name string) string { return filepath.Join(home, "lists", name+".key") }

// ReadKey returns the record of the list with a valid name, or [ErrNoKey] if there is none.
func ReadKey(home, name string) (*StoredKey, error) {
	path := keyPath(home, name)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s does not exist; use the --home that built the list, or run "+
			"`cerberus seal build` again", ErrNoKey, path)
	}
	if err != nil {
		return nil, fmt.Errorf("read the list's secret key: %w", err)
	}
	stored, err := parseStoredKey(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return stored, nil
}

func parseStoredKey(data []byte) (*StoredKey, error) {
	var f keyFile
	err := json.Unmarshal(data, &f)
	if f.Format > keyFormat {
		return nil, fmt.Errorf("%w: its key file has format %d, but this binary reads format %d: "+
			"install a newer release", ErrFormat, f.Format, keyFormat)
	}
	key, keyErr := ParseSecretKey(f.Secret)
	if err != nil || keyErr != nil || f.Format != keyFormat {
		return nil, fmt.Errorf("%w: its key file is corrupt; delete it and build the list again",
			ErrFormat)
	}
	return &StoredKey{key, f.Created, f.Edition, f.Columns}, nil
}

// LoadKey returns the secret key with which an edition was built. It returns [ErrNoKey] if the
// store does not have it.
func LoadKey(home string, h *Header) (*SecretKey, error) {
	stored, err := ReadKey(home, h.Name)
	if err != nil {
		return nil, err
	}
	if stored.Key.Public() != h.PublicKey {
		return nil, fmt.Errorf("%w: edition %d of %q was built with another key than the one in %s; "+
			"use the newest file, or run `cerberus seal build` again", ErrNoKey, h.Edition, h.Name,
			keyPath(home, h.Name))
	}
	return stored.Key, nil
}

// Expired reports whether a build at the time now needs a new key. A creation time far in the
// future counts too, so that a wrong clock cannot extend a key's life for long.
func (s *StoredKey) Expired(now time.Time) bool { return now.Sub(s.Created).Abs() >= KeyLifetime }

// Save replaces the record of the list with a valid name. Only the user can read it.
func (s *StoredKey) Save(home, name string) error {
	path := keyPath(home, name)
	//nolint:gosec // G117: the file stores the secret key, and only its owner can read it.
	data, err := json.Marshal(keyFile{keyFormat, s.Key.Bytes(), s.Created.UTC(), s.Edition, s.Columns})
	if err == nil {
		err = atomicfile.MkdirAll(filepath.Dir(path), 0o700)
	}
	if err == nil {
		err = atomicfile.Write(path, append(data, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("save the list's secret key: %w", err)
	}
	return nil
}
