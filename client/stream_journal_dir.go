package client

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

// journalEntryBytesMax bounds the file of an entry.
const journalEntryBytesMax = 1 << 20

// journalFiles is the part of a [Store] that a journal uses.
type journalFiles interface {
	Read(name string) ([]byte, error)
	Write(name string, data []byte) error
	Remove(name string) error
	List(prefix string) ([]string, error)
}

// A journalDir is a [Stream.JournalDir]. Unlike a [DirStore] it accepts any file modes, which on a
// shared volume are not the user's choice.
type journalDir string

func (d journalDir) path(name string) string {
	return filepath.Join(string(d), filepath.FromSlash(name))
}

// Read implements journalFiles.
func (d journalDir) Read(name string) ([]byte, error) {
	f, err := os.Open(d.path(name))
	if err != nil {
		return nil, fmt.Errorf("read the journal: %w", err)
	}
	data, err := io.ReadAll(io.LimitReader(f, journalEntryBytesMax))
	return data, errors.Join(err, f.Close())
}

// Write implements journalFiles.
func (d journalDir) Write(name string, data []byte) error {
	err := atomicfile.MkdirAll(d.path(path.Dir(name)), storeDirMode)
	if err == nil {
		err = atomicfile.Write(d.path(name), data, storeFileMode)
	}
	if err != nil {
		return fmt.Errorf("write the journal: %w", err)
	}
	return nil
}

// Remove implements journalFiles. It also removes the directory itself once that is empty.
func (d journalDir) Remove(name string) error {
	err := os.RemoveAll(d.path(name))
	_ = os.Remove(string(d))
	return err
}

// List implements journalFiles.
func (d journalDir) List(prefix string) (names []string, _ error) {
	files, err := os.ReadDir(d.path(prefix))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the journal: %w", err)
	}
	for _, f := range files {
		if f.Type().IsRegular() {
			names = append(names, path.Join(prefix, f.Name()))
		}
	}
	return names, nil
}
