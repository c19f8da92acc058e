package backups

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

// Dir is a [Store] in a directory, which Put creates if necessary.
type Dir struct {
	Path string
	// Temporary names the file that Put writes before it renames it. Each writer of a shared
	// directory needs its own. A fixed name means that crashes leave at most one such file.
	Temporary string
}

// Put implements [Store].
func (d Dir) Put(_ context.Context, name string, data []byte) error {
	if err := atomicfile.MkdirAll(d.Path, 0o700); err != nil {
		return err
	}
	temp := filepath.Join(d.Path, d.Temporary)
	return atomicfile.WriteVia(temp, filepath.Join(d.Path, name), data, 0o600)
}

// Open implements [Store].
func (d Dir) Open(_ context.Context, name string) (io.ReadCloser, error) {
	return os.Open(filepath.Join(d.Path, name))
}

// List implements [Store].
func (d Dir) List(_ context.Context, prefix string) ([]string, error) {
	entries, err := os.ReadDir(d.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var names []string
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// Delete implements [Store].
func (d Dir) Delete(_ context.Context, name string) error {
	return os.Remove(filepath.Join(d.Path, name))
}
