package userfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

// Read returns the content of a file that has at most limit bytes.
func Read(name string, limit int64) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, usage.Wrap(err)
	}
	if info.Size() > limit {
		return nil, usage.Errorf("%s is %d bytes; the limit is %d", name, info.Size(), limit)
	}

	b, err := os.ReadFile(name)
	if err != nil {
		return nil, usage.Wrap(err)
	}
	return b, nil
}

// Create writes a file that must not exist yet. A name that cannot be created is a usage error.
func Create(name string, data []byte, mode fs.FileMode) error {
	err := atomicfile.Create(name, data, mode)
	switch e, _ := errors.AsType[*fs.PathError](err); {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrExist):
		return usage.Errorf("%s already exists: choose another file", name)
	case e != nil && e.Op == "open":
		return usage.Wrap(err)
	default:
		return fmt.Errorf("write %s: %w", name, err)
	}
}

// CheckEmptyDir returns an error unless dir is missing or an empty directory.
func CheckEmptyDir(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return usage.Wrap(err)
	}
	if len(entries) > 0 {
		return usage.Errorf("%s is not empty: choose a new directory", dir)
	}
	return nil
}
