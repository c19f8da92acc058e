package membership

import (
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host/identity"
)

// keyBytesMax is how much of a key file is read.
const keyBytesMax = 1 << 10

// Address returns the address of a pool, which is given either as such or as its key file. With
// create, a missing file gets a new key.
func Address(pool string, create bool) (abi.Address, error) {
	if strings.HasPrefix(pool, "0x") {
		address, err := abi.ParseAddress(pool)
		if err != nil {
			return address, usage.Wrap(err)
		}
		return address, nil
	}

	key, err := loadKey(pool, create)
	if err != nil {
		return abi.Address{}, err
	}
	return key.Address(), nil
}

// loadKey returns the key in a pool's file. With create, a missing file gets a new key.
func loadKey(path string, create bool) (*identity.Key, error) {
	key, err := readKey(path)
	if errors.Is(err, fs.ErrNotExist) && create {
		key, _, err = identity.LoadOrCreateKey(path, rand.Reader)
		return key, err
	}
	if err != nil {
		return nil, usage.Errorf("read the pool's key: %w; `cerberus pool add` creates such a file, and "+
			"--bond creates one in --home", err)
	}
	return key, nil
}

// readKey differs from [identity.LoadKey] in that the file may have any mode, as a mounted secret
// does.
func readKey(path string) (*identity.Key, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}

	text, err := io.ReadAll(io.LimitReader(f, keyBytesMax))
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	return identity.ParseKey(text)
}
