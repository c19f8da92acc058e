package base

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

// A Store holds a client's files. Its methods are those of client.Store, which documents them.
type Store interface {
	Read(name string) ([]byte, error)
	Write(name string, data []byte) error
	Create(name string, data []byte) error
	Remove(name string) error
	List(prefix string) ([]string, error)
}

// MemStore is a Store in memory. The zero value is empty and ready for use.
type MemStore struct {
	mu    sync.Mutex
	files map[string][]byte
}

// Read implements [Store].
func (m *MemStore) Read(name string) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	b, ok := m.files[name]
	if !ok {
		return nil, fmt.Errorf("read %s from memory: %w", name, fs.ErrNotExist)
	}
	return slices.Clone(b), nil
}

// Write implements [Store].
func (m *MemStore) Write(name string, data []byte) error {
	if !fs.ValidPath(name) || name == "." {
		return fmt.Errorf("%w: %q is not a relative path", ErrStore, name)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.put(name, data)
	return nil
}

// Create implements [Store].
func (m *MemStore) Create(name string, data []byte) error {
	if !fs.ValidPath(name) || name == "." {
		return fmt.Errorf("%w: %q is not a relative path", ErrStore, name)
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	if _, exists := m.files[name]; exists {
		return fmt.Errorf("create %s in memory: %w", name, fs.ErrExist)
	}

	m.put(name, data)
	return nil
}

// Remove implements [Store].
func (m *MemStore) Remove(name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.files[name])
	delete(m.files, name)
	return nil
}

// List implements [Store].
func (m *MemStore) List(prefix string) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	var names []string
	for name := range m.files {
		if strings.HasPrefix(name, prefix+"/") {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names, nil
}

// put stores a copy of data. m.mu must be held.
func (m *MemStore) put(name string, data []byte) {
	if m.files == nil {
		m.files = make(map[string][]byte)
	}
	m.files[name] = slices.Clone(data)
}

// HexName is the name of the file that holds the blob of that digest.
func HexName(d abi.Digest) string { return strings.TrimPrefix(d.String(), "sha256:") }
