package connection

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/host/identity"
)

// IdentityFile is the client's signing key in the store.
const IdentityFile = "identity.key"

// loadIdentity reads the client's signing key, or generates it.
func (c *Conn) loadIdentity() (*identity.Key, error) {
	raw, err := c.Store.Read(IdentityFile)
	if errors.Is(err, fs.ErrNotExist) {
		raw, err = c.newIdentity()
	}
	if err != nil {
		return nil, err
	}
	key, err := identity.ParseKey(raw)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", base.ErrStore, IdentityFile, err)
	}
	return key, nil
}

// newIdentity generates the signing key, unless another process did so first, and returns the
// file's content.
func (c *Conn) newIdentity() ([]byte, error) {
	key, err := identity.GenerateKey(c.Rand)
	if err != nil {
		return nil, fmt.Errorf("generate signing key: %w", err)
	}
	raw := key.Marshal()
	if err := c.Store.Create(IdentityFile, raw); !errors.Is(err, fs.ErrExist) {
		return raw, err
	}
	return c.Store.Read(IdentityFile)
}
