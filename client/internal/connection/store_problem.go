package connection

import (
	"errors"
	"io/fs"

	"github.com/cerberus-host/cerberus/client/internal/base"
)

// tellingStore attaches [base.ProblemStore] to the errors of a store.
type tellingStore struct{ base.Store }

// Read implements [base.Store].
func (s tellingStore) Read(name string) ([]byte, error) {
	data, err := s.Store.Read(name)
	return data, storeProblem(name, err)
}

// Write implements [base.Store].
func (s tellingStore) Write(name string, data []byte) error {
	return storeProblem(name, s.Store.Write(name, data))
}

// Create implements [base.Store].
func (s tellingStore) Create(name string, data []byte) error {
	return storeProblem(name, s.Store.Create(name, data))
}

// Remove implements [base.Store].
func (s tellingStore) Remove(name string) error {
	return storeProblem(name, s.Store.Remove(name))
}

// List implements [base.Store].
func (s tellingStore) List(prefix string) ([]string, error) {
	names, err := s.Store.List(prefix)
	return names, storeProblem(prefix, err)
}

// storeProblem attaches [base.ProblemStore] to an error, unless that only reports whether a file
// exists.
func storeProblem(name string, err error) error {
	if err == nil || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrExist) {
		return err
	}
	return base.Explain(err, base.ProblemStore, "file", name)
}
