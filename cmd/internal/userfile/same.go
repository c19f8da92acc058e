package userfile

import (
	"os"
	"path/filepath"
)

// Same reports whether two paths name the same file, which need not exist yet.
func Same(a, b string) bool {
	if a == "" || b == "" {
		return false
	}

	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA == nil && errB == nil {
		return os.SameFile(infoA, infoB)
	}

	a, errA = filepath.Abs(a)
	b, errB = filepath.Abs(b)
	return errA == nil && errB == nil && a == b
}
