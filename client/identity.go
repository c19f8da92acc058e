package client

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/host/identity"
)

// WithIdentity returns a client of the same nodes and store that signs with key, or with a new
// random key if that is nil. The key is not stored. The new client records no traces and, unless
// [Config.Transport] was set, opens its own connections, so only the network address and the time
// link its calls to those of c. Close it before c, whose sandbox it uses.
func (c *Client) WithIdentity(key *IdentityKey) (_ *Client, err error) {
	if key == nil {
		if key, err = identity.GenerateKey(c.conn.Rand); err != nil {
			return nil, fmt.Errorf("generate signing key: %w", err)
		}
	}
	cfg := c.config
	cfg.Sandbox, cfg.TracerProvider = c.sandbox, nil
	other, err := newClient(cfg, key)
	if err != nil {
		return nil, err
	}
	other.conn.Transport.Authorities = c.conn.Transport.Authorities
	other.conn.Transport.SetPosition(c.conn.Transport.Position())
	return other, nil
}

// Sign signs a digest with the client's identity, as package identity does. The digest must be
// computed under its own domain separation label. Never sign a digest that another party chose.
func (c *Client) Sign(digest abi.Digest) [identity.SignatureBytes]byte {
	return c.conn.Identity.Sign(digest)
}

// UseIdentity stores key as the signing key for the clients of a store. If the store already has
// one, it keeps that and returns an error. A node in the same process uses this to register Brains
// with its own key.
func UseIdentity(store Store, key *IdentityKey) error {
	err := store.Create(connection.IdentityFile, key.Marshal())
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w: the store already has an identity", ErrUsage)
	}
	return err
}
