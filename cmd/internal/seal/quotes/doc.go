// Package quotes owns the directory of `cerberus serve --record`, which is called a record. It has
// a file DAY/RANDOM.quote for each paid row, and each module once.
//
// A record has no index and no lock. Replicas can share one, and users can copy, merge and delete
// its files at any time.
package quotes

import (
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

const (
	extension = ".quote"

	// Quotes are personal data.
	dirMode, fileMode = 0o700, 0o600
)

// storeModule writes a module with a digest into a directory, unless it is there.
func storeModule(dir string, digest abi.Digest, module []byte) error {
	path := filepath.Join(dir, hex.EncodeToString(digest[:])+".wasm")
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.Write(path, module, fileMode)
}
