//go:build !wasip1

package table

import (
	"errors"
	"os"
	"path/filepath"
)

// ReadFile reads a file of the current directory, and refuses the files that the build refuses.
func ReadFile(file string) (string, error) {
	if !filepath.IsLocal(file) {
		return "", errors.New(file + " is not inside the Brain's directory; put the table there")
	}

	info, err := os.Stat(file)
	switch {
	case err != nil:
		return "", errors.New(err.Error() + "; put the table in the Brain's directory")
	case !info.Mode().IsRegular():
		return "", errors.New(file + " is not a regular file; name a CSV file")
	case info.Size() > BytesMax:
		return "", errors.New(file + " " + ErrTooLarge.Error())
	}

	text, err := os.ReadFile(file)
	return string(text), err
}
