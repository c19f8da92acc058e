package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/level"
)

// DefaultKey names the secret key that is used, and generated if missing, when none is specified.
const DefaultKey = "default"

// KeyInfo describes one secret key in the store.
type KeyInfo struct {
	Name   string `json:"name"`
	Params string `json:"params"`
	// KeySets counts the public key sets made from it so far.
	KeySets int `json:"key_sets"`
}

// keysFor returns the keys for a Plan of the Brain.
func (b *Brain) keysFor(ctx context.Context, plan *fhe.Plan) (*keyring.Keys, error) {
	return b.client.keyring.Load(ctx, b.keyOrder(plan))
}

// keyOrder names the stored key, and the key set for a Plan of the Brain.
func (b *Brain) keyOrder(plan *fhe.Plan) keyring.Order {
	o := keyring.Order{
		Name: b.keyName, Params: plan.Params, Need: squeeze.SharedKeys(plan), Regions: b.regions,
	}
	if b.level < level.LimitedKeys {
		o.Need.Levels = 0
	}
	return o
}

// NewKey generates a secret key for a parameter set. The name must not be in use.
func (c *Client) NewKey(name, params string) error {
	p, err := c.params(params)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUsage, err)
	}
	return c.keyring.Generate(name, p)
}

// Keys lists the secret keys in the store.
func (c *Client) Keys() ([]KeyInfo, error) {
	stored, err := c.keyring.List()
	var list []KeyInfo
	for _, k := range stored {
		list = append(list, KeyInfo(k))
	}
	return list, err
}

// ExportKey returns the bytes of a secret key. The caller must encrypt them under a passphrase
// immediately, and then clear them.
func (c *Client) ExportKey(name, params string) ([]byte, error) {
	return c.keyring.Export(name, params)
}

// ImportKey stores an exported secret key. The name must not be in use. If params is empty, the
// parameter set is read from the key.
func (c *Client) ImportKey(name, params string, raw []byte) error {
	return c.keyring.Import(name, params, raw)
}

// RemoveKey deletes a secret key and the key sets made from it. Results that were encrypted
// under it can never be read again; requests under way that need it are refused. The renewed keys
// of a sealed Brain last as long as their requests and journal entries.
func (c *Client) RemoveKey(name, params string) error {
	return c.keyring.Remove(name, params)
}
