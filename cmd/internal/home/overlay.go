package home

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
)

// Overlay returns a store that reads base, but changes only its directories that are named in
// saved. Other changes stay in memory, where Remove does not hide a file of base.
func Overlay(base client.Store, saved ...string) client.Store {
	return overlay{base, client.NewMemStore(), saved}
}

type overlay struct {
	base, memory client.Store
	saved        []string
}

// Read implements client.Store.
func (s overlay) Read(name string) ([]byte, error) {
	if data, err := s.memory.Read(name); !errors.Is(err, fs.ErrNotExist) {
		return data, err
	}
	return s.base.Read(name)
}

// Write implements client.Store.
func (s overlay) Write(name string, data []byte) error { return s.target(name).Write(name, data) }

// Create implements client.Store.
func (s overlay) Create(name string, data []byte) error { return s.target(name).Create(name, data) }

// Remove implements client.Store.
func (s overlay) Remove(name string) error { return s.target(name).Remove(name) }

// List implements client.Store.
func (s overlay) List(prefix string) ([]string, error) {
	// Processes that cannot save a key's count of scores would all continue from the same one.
	if strings.HasPrefix(prefix, "keycounts/") {
		return s.target(prefix).List(prefix)
	}
	names, err := s.base.List(prefix)
	added, _ := s.memory.List(prefix) // It cannot fail.
	return slices.Compact(slices.Sorted(slices.Values(append(names, added...)))), err
}

func (s overlay) target(name string) client.Store {
	if dir, _, _ := strings.Cut(name, "/"); slices.Contains(s.saved, dir) {
		return s.base
	}
	return s.memory
}
