package client

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/fhe"
)

const (
	// sourceFilesMax bounds the number of files examined in a directory.
	sourceFilesMax = 4096
	// keySetBytesMax bounds a key set that is read from a store, a pack or a directory.
	keySetBytesMax = 1 << 30
)

// A Source looks up blobs by digest, for example in a pack, a directory or a store. The returned
// blob matches the digest and has at most limit bytes. The error for a missing blob wraps
// fs.ErrNotExist.
type Source func(d abi.Digest, limit int64) ([]byte, error)

// DirSource returns a [Source] for the files in a directory, excluding subdirectories. It finds
// files named by their digest in hex, and .wasm, .model and .vk files whose content has the digest.
func DirSource(dir string) Source {
	return func(d abi.Digest, limit int64) ([]byte, error) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, fmt.Errorf("look for %s: %w", d.Short(), err)
		}
		for _, e := range entries[:min(len(entries), sourceFilesMax)] {
			if e.Name() != base.HexName(d) && !isArtefact(e.Name()) {
				continue
			}
			data, err := readArtefact(filepath.Join(dir, e.Name()), limit)
			if err != nil {
				return nil, fmt.Errorf("look for %s: %w", d.Short(), err)
			}
			if data != nil && abi.SumDigest(data).Equal(d) {
				return data, nil
			}
		}
		return nil, fmt.Errorf("look for %s in %s: %w", d.Short(), dir, fs.ErrNotExist)
	}
}

// isArtefact reports whether a name has the extension of a module, a model or a verifying key.
func isArtefact(name string) bool {
	switch filepath.Ext(name) {
	case ".wasm", ".model", ".vk":
		return true
	default:
		return false
	}
}

// readArtefact reads a regular file of at most limit bytes; nil for anything else.
func readArtefact(path string, limit int64) (_ []byte, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() > limit {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil || int64(len(data)) > limit {
		return nil, err
	}
	return data, nil
}

// find looks for a blob in the store first, then in sources, in their order.
func (c *Client) find(d abi.Digest, limit int64, sources []Source) ([]byte, error) {
	for _, s := range append([]Source{c.conn.Held}, sources...) {
		data, err := s(d, limit)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			continue
		case err != nil:
			return nil, err
		case int64(len(data)) <= limit && abi.SumDigest(data).Equal(d):
			return data, nil
		}
	}
	return nil, fmt.Errorf("%w: %s is neither in the client's store, nor beside the bundle, nor in a "+
		"--with directory", ErrMissing, d)
}

// findKeySet looks for an encoded key set, starting with those that this client generated.
func (c *Client) findKeySet(d abi.Digest, sources []Source) ([]byte, error) {
	if set, err := c.keyring.FindKeySet(d); set != nil || err != nil {
		return set, err
	}
	return c.find(d, keySetBytesMax, sources)
}

// inputBytesMax bounds the blob of one of a Plan's inputs.
func inputBytesMax(p *fhe.Params, in fhe.PlanInput) int64 {
	return fhe.CiphertextBytes(p, in.Packing, in.Length, in.Level, false)
}
