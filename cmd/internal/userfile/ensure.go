package userfile

import (
	"bytes"
	"io/fs"
	"os"
)

// Ensure is like [Create], but accepts a regular file that already has exactly these contents, so
// that a command can be run again.
func Ensure(name string, data []byte, mode fs.FileMode) error {
	if holds(name, data) {
		return nil
	}
	return Create(name, data, mode)
}

// holds reports whether a regular file has exactly these contents.
func holds(name string, data []byte) bool {
	info, err := os.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}

	old, err := Read(name, int64(len(data)))
	return err == nil && bytes.Equal(old, data)
}
