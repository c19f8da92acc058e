package client

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
)

// [Receipt.Secret] has the seed of a detached task's key, and then the plain result in the order of
// the Plan's outputs. A refused request has no result. Reading it needs the stored key and the
// identity, so removing that key makes the answer unreadable.

const receiptKeyLabel = "cerberus client receipt key v1"

// receiptCipher returns the cipher for the secret of a task's receipt.
func (c *Client) receiptCipher(
	ctx context.Context, root keyring.Order, task string,
) (cipher.AEAD, error) {
	key, err := c.keyring.WrappingKey(ctx, root, receiptKeyLabel, []byte(task))
	if err != nil {
		return nil, err
	}

	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// sealSecret returns [Receipt.Secret] for a task with a renewed key.
func (c *Client) sealSecret(ctx context.Context, s *sending, task string) ([]byte, error) {
	aead, err := c.receiptCipher(ctx, s.key, task)
	if err != nil {
		return nil, err
	}

	text := append([]byte(nil), s.key.Seed[:]...)
	for _, o := range s.plan.Outputs {
		text = appendFloats(text, s.plain[o.Name])
	}
	defer clear(text)

	return aead.Seal(nil, nil, text, nil), nil
}

// openSecret returns the key of a detached task, and sets the plain result if the receipt has one.
// It never generates a stored key, since a new one could not decrypt the result.
func (b *Brain) openSecret(ctx context.Context, r *Receipt, enc *encoded) (keyring.Order, error) {
	key := b.keyOrder(enc.plan)
	key.Name = r.Key
	if err := b.client.keyring.Check(key.Name, key.Params.Name()); err != nil || r.Secret == nil {
		return key, err
	}

	aead, err := b.client.receiptCipher(ctx, key, r.Task)
	if err != nil {
		return key, err
	}

	text, err := aead.Open(nil, nil, r.Secret, nil)
	if err != nil || len(text) < abi.DigestBytes {
		return key, fmt.Errorf("%w: task %s was asked with another identity or another key %s, or its "+
			"receipt is corrupt", ErrStore, r.Task, r.Key)
	}
	defer clear(text)

	key.Seed = abi.Digest(text)
	if r.Refused != "" {
		return key, nil
	}

	values := text[abi.DigestBytes:]
	if len(values) != 8*b.scoresPerRow(enc.args) {
		return key, fmt.Errorf("%w: the receipt of task %s is corrupt", ErrStore, r.Task)
	}

	enc.plain = make(scores)
	for _, o := range enc.plan.Outputs {
		for range o.Length {
			value := math.Float64frombits(binary.LittleEndian.Uint64(values))
			enc.plain[o.Name] = append(enc.plain[o.Name], value)
			values = values[8:]
		}
	}
	return key, nil
}
