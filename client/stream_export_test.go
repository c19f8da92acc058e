package client

import (
	"context"
	"crypto/rand"
	"io"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

// RankMembers returns the members in the order in which the client tries them.
func (c *Client) RankMembers(s *Seal) (ranked []abi.Address) {
	for _, m := range c.newMembers(s, Payment{}, nil).list {
		ranked = append(ranked, m.address)
	}
	return ranked
}

// RepeatableRandomness returns the randomness of an encryption, and of others that differ in one
// thing.
func RepeatableRandomness(t *testing.T) []string {
	t.Helper()
	params, err := fhe.ParamsByName("insecure-10-4")
	if err != nil {
		t.Fatal(err)
	}
	var k [2]keys
	for i := range k {
		if k[i].secret, err = lattigo.GenerateSecret(params, rand.Reader); err != nil {
			t.Fatal(err)
		}
	}
	draw := func(k *keys, nonce, shape string, values ...float64) string {
		random := make([]byte, 32)
		_, _ = io.ReadFull(new(Brain).randomFor(k, []byte(nonce), shape, values), random)
		return string(random)
	}
	return []string{
		draw(&k[0], "n", "x", 1, 2), draw(&k[1], "n", "x", 1, 2), draw(&k[0], "m", "x", 1, 2),
		draw(&k[0], "n", "y", 1, 2), draw(&k[0], "n", "x", 1, 3),
	}
}

// RenewAllKeys sets whether the client renews the keys of every sealed Brain.
func (c *Client) RenewAllKeys(all bool) { c.sealedKeys.renewAll = all }

func (c *Client) RevokeKeySet(ctx context.Context, set abi.Digest) { c.revokeKeySet(ctx, set) }

// HasBlob reports whether the cluster serves a blob.
func (c *Client) HasBlob(ctx context.Context, d abi.Digest) bool {
	_, err := c.download(ctx, d, 1<<30)
	return err == nil
}
