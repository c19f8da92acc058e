package spec

import (
	"fmt"
	"os"
)

// TableBytesMax bounds the size of a table's file.
const TableBytesMax = 256 << 20

// ReadFile returns the contents of a regular file of at most limit bytes, and refuses any other.
func ReadFile(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > limit {
		return nil, fmt.Errorf("%w: %s is not a regular file of at most %d MB", ErrModel, path, limit>>20)
	}
	return os.ReadFile(path)
}
