package build

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/library"
)

// OpenPrevious opens the library that a build is about to replace, or returns nil if there is no
// file. Any other file is an error, so that it is not overwritten. The returned function closes the
// file, and may be called again.
func OpenPrevious(path string) (*library.Collection, func(), error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, func() {}, nil
	}
	if err != nil {
		return nil, nil, fmt.Errorf("open existing library: %w", err)
	}
	closeFile := func() { _ = f.Close() }

	info, err := f.Stat()
	if err != nil {
		closeFile()
		return nil, nil, fmt.Errorf("open existing library: %w", err)
	}

	c, err := library.OpenFile(f, info.Size())
	if err != nil {
		closeFile()
		return nil, nil, fmt.Errorf("%s exists and is not a library that this version can read; "+
			"choose another file with -o: %w", path, err)
	}
	return c, closeFile, nil
}

// WriteFile creates or replaces a library's file, and returns its size.
func WriteFile(path string, c *library.Collection) (size int64, err error) {
	err = atomicfile.WriteFunc(path, 0o644, func(f *os.File) error {
		size, err = c.WriteTo(f)
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("write library: %w", err)
	}
	return size, nil
}
