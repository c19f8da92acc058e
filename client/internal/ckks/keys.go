package ckks

import (
	"context"
	"crypto/subtle"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
)

const (
	// KeyScoresMax is the most scores that a renewed key opens, unless one block has more.
	KeyScoresMax = 4096
	// coefficientsPerScore is the least ratio of a key's coefficients to those scores.
	coefficientsPerScore = 4
	// renewedKeyBytesMax bounds the evaluation keys that are renewed. That is 64 KiB for each of
	// KeyScoresMax scores, or about the traffic of a row in a network's block.
	renewedKeyBytesMax = 256 << 20

	keyWrapLabel = "cerberus client journal key wrap v1"
)

// keyScoresMax is [KeyScoresMax] for the ring of a Plan.
func (p *plan) keyScoresMax() int {
	return min(p.face.Params.N()/coefficientsPerScore, KeyScoresMax)
}

// storedKey returns the order for the Brain's stored key and a Plan.
func (t *Table) storedKey(p *plan) keyring.Order {
	return keyring.Order{Name: t.cfg.KeyName, Params: p.face.Params, Need: p.face.Keys}
}

func (t *Table) renews(p *plan) bool {
	if t.cfg.KeepKeys {
		return alwaysRenewed(p.face)
	}
	return renewable(p.face)
}

// ring returns the source of a Plan's keys. Single rows and short tables share the store's key with
// other processes. A table that uses up a key has its own ring, so that it revokes no shared key.
// So has one with controls, none of which may repeat under a key.
func (t *Table) ring(p *plan) *keyring.Ring {
	cfg := &t.cfg
	limit := p.keyScoresMax()

	switch {
	case p.face.IsLong():
		limit = 0 // Each block has its own key, however few rows it has.
	case cfg.Controls > 0, cfg.OwnKeys:
	case cfg.Prepared != nil:
		return cfg.Prepared.ring(p)
	case cfg.Rows*cfg.Module.scoresPerRow() < limit:
		return cfg.Keyring.SharedRing(t.storedKey(p), p.name, limit)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rings[p.name] == nil {
		t.rings[p.name] = cfg.Keyring.NewRing(t.storedKey(p), p.name, limit)
	}
	return t.rings[p.name]
}

// chooseKey returns the key for a block, which the caller must release. A renewed key is noted in
// the block's entry, from which a later run recovers it.
func (t *Table) chooseKey(ctx context.Context, p *plan, b *exchange.Block) (keyring.Order, error) {
	if b.Resumed {
		return t.recoverKey(p, b.Entry), nil
	}
	if !t.renews(p) {
		return t.storedKey(p), nil
	}

	scores := b.Questions * t.cfg.Module.scoresPerRow()
	key, retired, err := t.controls.claim(ctx, t.ring(p), scores, b)
	if err != nil {
		return key, err
	}

	t.cleanUp(b, func() { t.cfg.Keyring.Release(ctx, retired...) })
	b.Entry.Key = t.wrapSeed(key.Seed, b.Entry.Nonce)
	return key, nil
}

// recoverKey returns the key of a journal entry, or the stored one if the entry has none.
func (t *Table) recoverKey(p *plan, e *journal.Entry) keyring.Order {
	key := t.storedKey(p)
	if e.Key.IsZero() {
		return key
	}

	key.Seed = t.wrapSeed(e.Key, e.Nonce)
	key.Transient = true
	t.cfg.Keyring.Retain(key)

	// The next entries probably have the same key, so the table holds it too.
	t.cfg.Keyring.Retain(key)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.resumed = append(t.resumed, key)
	return key
}

// wrapSeed encrypts or decrypts a seed for the journal entry with a nonce. Only the same identity
// can read it, and only for the same author and module.
func (t *Table) wrapSeed(seed abi.Digest, nonce []byte) abi.Digest {
	secret := t.cfg.Env.Identity.Marshal()
	defer clear(secret)

	pad := abi.LabelledDigest(keyWrapLabel, secret, []byte(t.cfg.KeyName), nonce)
	subtle.XORBytes(seed[:], seed[:], pad[:])
	return seed
}

// loadKeys generates or loads keys. A job may get a new store for each run, so a key set that a job
// has generated is revoked when its client is closed. If the store does last, the next run uploads
// the set again and leaves it there.
func (t *Table) loadKeys(ctx context.Context, key keyring.Order) (*keyring.Keys, error) {
	cfg := &t.cfg
	keys, err := cfg.Keyring.Load(ctx, key)
	if err != nil || !keys.Generated {
		return keys, err
	}

	// Keys for bootstrapping are too large to upload twice.
	isJob := cfg.Journal != nil && cfg.Rows != 1 && !key.Params.Bootstraps()
	if cfg.DurableStore && !key.Transient && !isJob {
		return keys, nil
	}

	cfg.Keyring.MarkTemporary(keys.Digest)
	return keys, cfg.Journal.AddKeySet(keys.Digest, cfg.Keyring.IsTemporary)
}

// uploadKeys sends a key set, unless the cluster has it, and returns the bytes that it sent.
func (t *Table) uploadKeys(ctx context.Context, keys *keyring.Keys) (int64, error) {
	if err := t.uploadingKeys.LockContext(ctx); err != nil {
		return 0, err
	}
	defer t.uploadingKeys.Unlock()
	return t.cfg.Brain.Upload(ctx, t.cfg.Blobs, keys, nil)
}

// hasRing reports whether a block has needed a renewed key for a Plan, or one was prepared.
func (t *Table) hasRing(p *plan) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rings[p.name] != nil
}

// PrepareKeys generates and uploads the keys that single rows and short blocks will use next. Keys
// that are never renewed need that only the first time. With onlyInUse, it prepares only the
// successors of keys that a block has needed. Calls must not be concurrent.
func (t *Table) PrepareKeys(ctx context.Context, first, onlyInUse bool) error {
	upload := func(keys *keyring.Keys) error {
		_, err := t.uploadKeys(ctx, keys)
		return err
	}

	for _, p := range []*plan{t.cfg.Module.row, t.cfg.Module.block} {
		switch {
		case p == nil, onlyInUse && !t.hasRing(p):
		case t.renews(p):
			if err := t.ring(p).PrepareNext(ctx, upload); err != nil {
				return err
			}
		case first:
			keys, err := t.loadKeys(ctx, t.storedKey(p))
			if err != nil {
				return err
			}
			if err := upload(keys); err != nil {
				return err
			}
		}
	}
	return nil
}
