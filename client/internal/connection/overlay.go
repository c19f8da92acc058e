package connection

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
)

// overlayBytesMax bounds the files of an [overlayStore].
const overlayBytesMax = 64 << 20

// An overlayStore keeps files in memory that its Store cannot write, once it is enabled. Reads
// prefer them, so a pin holds for the rest of the process. List omits them.
//
// A later write tries the Store again, unless another process has changed the file there. The new
// content derives from the copy in memory, and would erase the pins of that process.
type overlayStore struct {
	base.Store

	// mu guards the fields below. It is not held while the Store writes.
	mu      sync.Mutex
	files   map[string]overlayFile // nil until the overlay is enabled
	onError func(error)
}

type overlayFile struct {
	data []byte
	// hidden is the digest of the Store's version of the file.
	hidden abi.Digest
}

// mayOverlay reports whether a file may exist only in memory. Journals and receipts must outlast
// the process, and other processes must see the counts of a shared key.
func mayOverlay(name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return slices.Contains([]string{LockFile, SealsFile, PricesFile, "cache", "keys"}, first)
}

func (s *overlayStore) enable(onError func(error)) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.onError = onError
	if s.files == nil {
		s.files = make(map[string]overlayFile)
	}
}

// Read implements [base.Store].
func (s *overlayStore) Read(name string) ([]byte, error) {
	if file, found := s.lookUp(name); found {
		return file.data, nil
	}
	return s.Store.Read(name)
}

// Write implements [base.Store].
func (s *overlayStore) Write(name string, data []byte) error {
	if file, found := s.lookUp(name); found && file.hidden != s.storedDigest(name) {
		return s.keep(name, data, true, fmt.Errorf("%w: another process has changed %s", base.ErrStore, name))
	}

	if err := s.Store.Write(name, data); err != nil {
		return s.keep(name, data, true, err)
	}
	s.forget(name)
	return nil
}

// Create implements [base.Store].
func (s *overlayStore) Create(name string, data []byte) error {
	if _, found := s.lookUp(name); found {
		return fmt.Errorf("create %s: %w", name, fs.ErrExist)
	}

	err := s.Store.Create(name, data)
	if err == nil || errors.Is(err, fs.ErrExist) {
		return err
	}
	return s.keep(name, data, false, err)
}

// Remove implements [base.Store].
func (s *overlayStore) Remove(name string) error {
	s.forget(name)
	return s.Store.Remove(name)
}

// keep holds a file in memory, or returns the cause for which the Store has not taken it.
func (s *overlayStore) keep(name string, data []byte, replace bool, cause error) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	file, found := s.files[name]
	size := len(data) - len(file.data)
	for _, other := range s.files {
		size += len(other.data)
	}

	switch {
	case s.files == nil || !mayOverlay(name) || size > overlayBytesMax:
		return cause
	case found && !replace:
		return fmt.Errorf("create %s: %w", name, fs.ErrExist)
	case !found:
		file.hidden = s.storedDigest(name)

		// A padding is written when a module overruns its time, which can depend on a row.
		if s.onError != nil && !strings.HasPrefix(name, PaddingFolder) {
			s.onError(cause)
		}
	}

	file.data = slices.Clone(data)
	s.files[name] = file
	return nil
}

// lookUp returns a copy of a file in memory.
func (s *overlayStore) lookUp(name string) (overlayFile, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	file, found := s.files[name]
	file.data = slices.Clone(file.data)
	return file, found
}

func (s *overlayStore) forget(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	clear(s.files[name].data)
	delete(s.files, name)
}

// close overwrites the files in memory, and disables the overlay.
func (s *overlayStore) close() {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, file := range s.files {
		clear(file.data)
	}
	s.files = nil
}

func (s *overlayStore) storedDigest(name string) abi.Digest {
	data, _ := s.Store.Read(name) // An unreadable file counts as empty.
	return abi.SumDigest(data)
}
