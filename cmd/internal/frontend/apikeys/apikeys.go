// Package apikeys holds the bearer tokens that a server accepts, and reloads them from a file.
//
// The file has one key on each line. Blank lines and lines that begin with # are ignored.
package apikeys

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// keyBytesMin keeps a stray word or the first bytes of a truncated key from becoming a key.
	keyBytesMin  = 16
	fileBytesMax = 64 << 10

	reloadInterval = time.Second
	// reminderInterval is the time after which a lasting failure is logged again.
	reminderInterval = time.Minute
)

type digest = [sha256.Size]byte

// A Set is a set of keys, and is never empty. It is safe for concurrent use.
type Set struct {
	// path is empty if the keys never change.
	path    string
	digests atomic.Pointer[[]digest]
	stale   atomic.Bool
}

// Fixed returns the set of one key.
func Fixed(key string) *Set {
	s := new(Set)
	s.digests.Store(&[]digest{sha256.Sum256([]byte(key))})
	return s
}

// Open returns the keys in a file. [Set.Watch] keeps them current.
func Open(path string) (*Set, error) {
	digests, err := read(path)
	if err != nil {
		return nil, err
	}

	s := &Set{path: path}
	s.digests.Store(&digests)
	return s, nil
}

// Contains reports whether token is one of the keys. Its duration does not depend on their
// contents, or on which of them matches.
func (s *Set) Contains(token string) bool {
	given, found := sha256.Sum256([]byte(token)), 0
	for _, key := range *s.digests.Load() {
		found |= subtle.ConstantTimeCompare(given[:], key[:])
	}
	return found == 1 && token != ""
}

// Len returns the number of keys.
func (s *Set) Len() int { return len(*s.digests.Load()) }

// Stale reports whether the last reload has failed, so that earlier keys are in use.
func (s *Set) Stale() bool { return s.stale.Load() }

// Watch reloads the file every second until ctx ends. While the file is invalid, the previous keys
// stay in use and errors are logged.
//
// It reads the file by its path each time. That follows a rename, and the symbolic link that
// Kubernetes replaces when it updates a Secret, neither of which touches the former file.
func (s *Set) Watch(ctx context.Context, log *slog.Logger) {
	if s.path == "" {
		return
	}
	ticker := time.NewTicker(reloadInterval)
	defer ticker.Stop()

	var logged time.Time
	for {
		var now time.Time
		select {
		case now = <-ticker.C:
		case <-ctx.Done():
			return
		}

		digests, err := read(s.path)
		wasStale := s.stale.Swap(err != nil)
		switch {
		case err == nil && (wasStale || !slices.Equal(digests, *s.digests.Load())):
			s.digests.Store(&digests)
			log.InfoContext(ctx, "reloaded the API keys", "file", s.path, "keys", len(digests))
		case err != nil && (!wasStale || now.Sub(logged) >= reminderInterval):
			logged = now
			log.ErrorContext(ctx, "reloading the API keys failed; the previous ones stay valid",
				"error", err)
		}
	}
}

// read returns the digests of the keys in a file.
func read(path string) ([]digest, error) {
	// Opening a pipe could block, and it would be empty at the next reload.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}

	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read the API keys: %w", err)
	}
	defer func() { _ = f.Close() }() // Nothing was written.

	text, err := io.ReadAll(io.LimitReader(f, fileBytesMax+1))
	if err != nil {
		return nil, fmt.Errorf("read the API keys: %w", err)
	}

	digests, err := parse(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return digests, nil
}

// parse accepts a file only as a whole. Its errors quote nothing, because any line may be a key.
func parse(text string) ([]digest, error) {
	if len(text) > fileBytesMax {
		return nil, fmt.Errorf("the file is larger than %d KiB", fileBytesMax>>10)
	}

	var digests []digest
	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		switch key := strings.Trim(line, " \t\r"); {
		case key == "" || key[0] == '#':
		case strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r > '~' }):
			return nil, fmt.Errorf("line %d: a key must be printable ASCII without spaces, and a comment "+
				"needs its own line", i+1)
		case len(key) < keyBytesMin:
			return nil, fmt.Errorf("line %d: a key needs at least %d characters; `openssl rand -hex 16` "+
				"prints one", i+1, keyBytesMin)
		default:
			digests = append(digests, sha256.Sum256([]byte(key)))
		}
	}

	if len(digests) == 0 {
		return nil, errors.New("the file has no key; write one on each line")
	}
	return digests, nil
}
