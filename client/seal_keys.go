package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// RenewsKeys is [Brain.RenewsKeys].
func (d *Description) RenewsKeys() bool { return d.renewsKeys }

// RenewsKeys reports whether the Brain is sealed, and each of its keys covers at most 4,096 rows
// or one long block. Otherwise nodes must see no result, and no action that depends on one.
func (b *Brain) RenewsKeys() bool { return b.traits.renewsKeys }

// ReplaceKeys deletes a sealed Brain's secret keys from the store, and their key sets from the
// cluster, so that the next question generates new ones. It returns the deleted keys. Other clients
// that have the Brain open keep theirs.
func (b *Brain) ReplaceKeys(ctx context.Context) ([]KeyInfo, error) {
	if b.sealed == nil {
		return nil, fmt.Errorf("%w: %s is a public Brain, which shares its key with others; ask it with a "+
			"new --key", ErrUsage, b.name)
	}
	keys, err := b.client.Keys()
	keys = slices.DeleteFunc(keys, func(k KeyInfo) bool { return k.Name != b.keyName })
	for _, k := range keys {
		// A node must not be able to keep a key in use by refusing its revocation.
		_, refusal := b.client.RevokeKeys(ctx, k.Name, k.Params)
		err = errors.Join(err, refusal, b.client.RemoveKey(k.Name, k.Params))
	}
	return keys, err
}
