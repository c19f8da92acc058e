package backups

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/host/blob"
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
	if err := os.MkdirAll(d.Path, 0o700); err != nil {
		return err
	}
	temporary := filepath.Join(d.Path, d.Temporary)
	if err := os.Remove(temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(temporary, filepath.Join(d.Path, name))
	}
	if err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	return blob.Disk{}.SyncDir(d.Path)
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
