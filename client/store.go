package client

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

// Store holds a client's persistent state: its identity and secret keys, pins, and caches that
// it can rebuild. Names are slash-separated relative paths. Methods are safe for
// concurrent use within a process.
type Store interface {
	// Read returns the content of name, or an error that wraps fs.ErrNotExist.
	Read(name string) ([]byte, error)
	// Write replaces the content of name, atomically and readable by its owner only.
	Write(name string, data []byte) error
	// Create is like Write, but name must not exist: of several callers, in this process or others,
	// one succeeds, and the others get an error that wraps fs.ErrExist.
	Create(name string, data []byte) error
	// Remove deletes name. It is not an error if name does not exist.
	Remove(name string) error
	// List returns the names below the directory prefix, sorted.
	List(prefix string) ([]string, error)
}

const (
	storeDirMode  = 0o700
	storeFileMode = 0o600
)

// DirStore is a Store in a directory: files of mode 0600 in directories of mode 0700.
type DirStore struct {
	root string
}

// NewDirStore opens the directory, creating it if needed. A directory that other users can write
// to is rejected, since its secret keys could be replaced.
func NewDirStore(root string) (*DirStore, error) {
	if err := atomicfile.MkdirAll(root, storeDirMode); err != nil {
		return nil, fmt.Errorf("open client store: %w", err)
	}
	info, err := os.Stat(root)
	if err != nil {
		return nil, fmt.Errorf("open client store: %w", err)
	}
	if !info.IsDir() {
		return nil, fmt.Errorf("%w: %s is not a directory", ErrStore, root)
	}
	if isWorldWritable(info.Mode()) {
		return nil, fmt.Errorf("%w: other users can write to %s: run chmod 700 on it", ErrStore, root)
	}
	return &DirStore{root: root}, nil
}

// Path returns the path of name on disk.
func (d *DirStore) Path(name string) (string, error) {
	if !fs.ValidPath(name) || name == "." {
		return "", fmt.Errorf("%w: %q is not a relative path", ErrStore, name)
	}
	return filepath.Join(d.root, filepath.FromSlash(name)), nil
}

// Root returns the directory.
func (d *DirStore) Root() string { return d.root }

// Read implements [Store]. A file that others may read or change is refused with
// [ErrStore]: a restored backup may have lost its mode. The identity and the pins may also have
// mode 0440, with which Kubernetes mounts a Secret.
func (d *DirStore) Read(name string) (_ []byte, err error) {
	path, err := d.Path(name)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read from client store: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("read from client store: %w", err)
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%w: %s is not a file", ErrStore, path)
	}
	mounted := info.Mode().Perm() == 0o440 &&
		(name == connection.IdentityFile || name == connection.LockFile)
	if isShared(info.Mode()) && !mounted {
		return nil, fmt.Errorf("%w: other users can read or change %s: run chmod 600 on it", ErrStore,
			path)
	}
	b, err := io.ReadAll(f)
	if err != nil {
		return nil, fmt.Errorf("read from client store: %w", err)
	}
	return b, nil
}

// Write implements [Store]. The file is durable when Write returns.
func (d *DirStore) Write(name string, data []byte) error {
	return d.put(name, data, atomicfile.Write)
}

// Create implements [Store]. The file is durable when Create returns.
func (d *DirStore) Create(name string, data []byte) error {
	return d.put(name, data, atomicfile.Create)
}

func (d *DirStore) put(
	name string, data []byte, write func(string, []byte, fs.FileMode) error,
) error {
	path, err := d.Path(name)
	if err != nil {
		return err
	}
	if err = atomicfile.MkdirAll(filepath.Dir(path), storeDirMode); err == nil {
		err = write(path, data, storeFileMode)
	}
	if err != nil {
		return fmt.Errorf("write to client store: %w", err)
	}
	return nil
}

// Remove implements [Store].
func (d *DirStore) Remove(name string) error {
	path, err := d.Path(name)
	if err != nil {
		return err
	}

	err = atomicfile.Remove(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove from client store: %w", err)
	}
	return nil
}

// List implements [Store].
func (d *DirStore) List(prefix string) ([]string, error) {
	base, err := d.Path(prefix)
	if err != nil {
		return nil, err
	}
	var names []string
	err = filepath.WalkDir(base, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.HasPrefix(e.Name(), atomicfile.TempPrefix) {
			return err
		}
		rel, err := filepath.Rel(d.root, path)
		names = append(names, filepath.ToSlash(rel))
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list client store: %w", err)
	}
	slices.Sort(names)
	return names, nil
}

// MemStore is a Store in memory.
type MemStore struct{ files base.MemStore }

// NewMemStore returns an empty store.
func NewMemStore() *MemStore { return new(MemStore) }

// Read implements [Store].
func (m *MemStore) Read(name string) ([]byte, error) { return m.files.Read(name) }

// Write implements [Store].
func (m *MemStore) Write(name string, data []byte) error { return m.files.Write(name, data) }

// Create implements [Store].
func (m *MemStore) Create(name string, data []byte) error { return m.files.Create(name, data) }

// Remove implements [Store].
func (m *MemStore) Remove(name string) error { return m.files.Remove(name) }

// List implements [Store].
func (m *MemStore) List(prefix string) ([]string, error) { return m.files.List(prefix) }
