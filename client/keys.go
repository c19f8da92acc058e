package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/level"
)

// DefaultKey names the secret key that is used, and generated if missing, when none is specified.
const DefaultKey = "default"

const (
	secretFolder = "keys"
	keySetFolder = "keysets"
	secretSuffix = ".secret"
	// secretLabel separates the marks of secret keys from every other digest.
	secretLabel = "cerberus client secret mark v1"
)

// KeyInfo describes one secret key in the store.
type KeyInfo struct {
	Name   string `json:"name"`
	Params string `json:"params"`
	// KeySets counts the public key sets made from it so far.
	KeySets int `json:"key_sets"`
}

// keys is the key material for one Plan. It is immutable.
type keys struct {
	secret *lattigo.SecretKey
	// mark identifies the secret key without revealing it.
	mark abi.Digest
	// set is the encoded key set, nil when the Plan needs none, or when [Brain.Rest] left it to the
	// store.
	set    []byte
	digest abi.Digest
	// generated reports that this client has generated the set.
	generated bool
}

// keyOrder says which keys a request needs.
type keyOrder struct {
	// name is that of the secret key.
	name   string
	params *fhe.Params
	need   fhe.KeyNeed
	// regions restricts where the key set is stored. Each list of regions has its own key sets,
	// because a cluster binds a blob to the regions of its first upload.
	regions []string
	// seed, if not zero, determines a renewed key and its key set, in place of the stored key.
	// transient keeps that key set out of the store.
	seed      abi.Digest
	transient bool
}

// keysFor returns the keys for a Plan of the Brain.
func (b *Brain) keysFor(ctx context.Context, plan *fhe.Plan) (*keys, error) {
	o := keyOrder{
		name: b.keyName, params: plan.Params, need: squeeze.SharedKeys(plan), regions: b.regions,
	}
	if b.level < level.LimitedKeys {
		o.need.Levels = 0
	}
	return b.client.keysFor(ctx, o)
}

// keysFor returns the requested secret key and key set, generating them if necessary. It prefers
// the sufficient key set with the fewest levels.
func (c *Client) keysFor(ctx context.Context, o keyOrder) (*keys, error) {
	if err := c.keysMu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer c.keysMu.Unlock()
	if c.keys == nil {
		return nil, ErrClosed
	}
	held := c.heldKeys(o)
	if held != nil && (held.set != nil || o.need.IsEmpty()) {
		return held, nil
	}
	k := new(keys)
	if held != nil {
		k.secret, k.mark = held.secret, held.mark
	} else {
		var err error
		if k.secret, k.mark, err = c.secretFor(ctx, o); err != nil {
			return nil, err
		}
	}
	level := o.params.MaxLevel()
	if !o.need.IsEmpty() {
		var err error
		if level, err = c.keySet(ctx, k, o); err != nil {
			if held == nil {
				k.secret.Wipe()
			}
			return nil, err
		}
	}
	c.keys[o.held(level)] = k
	return k, nil
}

// heldKeys returns the sufficient keys in memory with the fewest levels, or nil.
func (c *Client) heldKeys(o keyOrder) *keys {
	for level := o.need.Level(o.params); level <= o.params.MaxLevel(); level++ {
		if k, ok := c.keys[o.held(level)]; ok {
			return k
		}
	}
	return nil
}

// held returns the cache key of the key set that covers the levels up to the given one.
func (o keyOrder) held(level int) string {
	return fmt.Sprintf("%s%s %q", o.heldPrefix(), o.list(level), o.regions)
}

// heldPrefix returns the prefix of the cache keys of the ordered secret key.
func (o keyOrder) heldPrefix() string {
	return heldPrefix(o.name, o.params.Name()) + o.mark().String()
}

// heldPrefix returns the prefix of the cache keys of all material derived from one secret key.
func heldPrefix(name, params string) string { return name + " " + params + " " }

// wipeKeys overwrites and forgets the keys in memory whose names begin with prefix. The caller
// holds keysMu.
func (c *Client) wipeKeys(prefix string) {
	maps.DeleteFunc(c.keys, func(held string, k *keys) bool {
		gone := strings.HasPrefix(held, prefix)
		if gone {
			k.secret.Wipe()
		}
		return gone
	})
}

// secretFor derives a renewed key, or else is [Client.secret].
func (c *Client) secretFor(
	ctx context.Context, o keyOrder,
) (*lattigo.SecretKey, abi.Digest, error) {
	if o.seed.IsZero() {
		return c.secret(ctx, o.name, o.params)
	}
	secret, err := lattigo.GenerateSecret(o.params, o.random("secret"))
	return secret, o.mark(), err
}

// secret loads or generates a secret key. mark identifies the key without revealing it.
func (c *Client) secret(
	ctx context.Context, name string, params *fhe.Params,
) (_ *lattigo.SecretKey, mark abi.Digest, err error) {
	file, err := secretName(name, params.Name())
	if err != nil {
		return nil, mark, err
	}
	raw, err := c.store.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		// If another process stores a key first, use that one.
		if err = c.newSecret(ctx, file, params); err == nil || errors.Is(err, fs.ErrExist) {
			raw, err = c.store.Read(file)
		}
	}
	if err != nil {
		return nil, mark, err
	}
	defer clear(raw)
	secret, err := lattigo.ParseSecret(params, raw)
	if err != nil {
		return nil, mark, fmt.Errorf("%w: %s: %w", ErrStore, file, err)
	}
	return secret, abi.LabelledDigest(secretLabel, raw), nil
}

// newSecret generates and stores a secret key. The error wraps fs.ErrExist if one exists.
func (c *Client) newSecret(ctx context.Context, file string, params *fhe.Params) error {
	c.event(ctx, Event{Phase: "make secret key", Detail: params.Name()})
	secret, err := lattigo.GenerateSecret(params, c.rand)
	if err != nil {
		return fmt.Errorf("generate secret key: %w", err)
	}
	defer secret.Wipe()
	raw := secret.Bytes()
	defer clear(raw)
	return c.store.Create(file, raw)
}

// keySet loads a sufficient key set into k, or generates one, and returns the highest level that it
// covers.
func (c *Client) keySet(ctx context.Context, k *keys, o keyOrder) (level int, err error) {
	least := o.need.Level(o.params)
	for level := least; level <= o.params.MaxLevel(); level++ {
		found, err := c.loadKeySet(k, o.file(k.mark, level))
		if found || err != nil {
			return level, err
		}
	}
	if err := c.checkDisk(o); err != nil {
		return 0, err
	}
	random := c.rand
	if !o.seed.IsZero() {
		random = o.random("key set")
	}
	set, err := lattigo.GenerateKeysFor(ctx, k.secret, o.need, random, func(done, total int) {
		c.event(ctx, Event{Phase: "make evaluation keys", Done: int64(done), Total: int64(total)})
	})
	if err != nil {
		return 0, fmt.Errorf("generate evaluation keys: %w", err)
	}
	var buf bytes.Buffer
	buf.Grow(int(o.need.Bytes(o.params)) + abi.DigestBytes)
	if err := fhe.WriteKeySet(&buf, set); err != nil {
		return 0, fmt.Errorf("generate evaluation keys: %w", err)
	}
	n := buf.Len()
	k.digest = abi.SumDigest(buf.Bytes())
	buf.Write(k.digest[:])
	if k.set, k.generated = buf.Bytes()[:n:n], true; o.transient {
		return least, nil
	}
	return least, c.storeKeySet(k, o.file(k.mark, least), buf.Bytes())
}

// storeKeySet stores a new key set. If another process stored one first, it loads that one into k
// instead: key sets are random, and an overwritten one could be neither revoked nor used to verify
// a proof. A corrupt file is replaced.
func (c *Client) storeKeySet(k *keys, file string, data []byte) error {
	if err := c.store.Create(file, data); !errors.Is(err, fs.ErrExist) {
		return err
	}
	if found, err := c.loadKeySet(k, file); found || err != nil {
		return err
	}
	return c.store.Write(file, data)
}

// loadKeySet loads a key set into k, if it exists. The file ends with a digest of its contents; a
// corrupt file counts as missing.
func (c *Client) loadKeySet(k *keys, file string) (found bool, err error) {
	raw, err := c.store.Read(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	n := len(raw) - abi.DigestBytes
	if n <= 0 {
		return false, nil
	}
	d := abi.SumDigest(raw[:n])
	if !bytes.Equal(d[:], raw[n:]) {
		return false, nil
	}
	k.set, k.digest = raw[:n:n], d
	return true, nil
}

// list describes the keys of a set that covers the levels up to the given one. A set for all levels
// keeps the description that predates partial sets.
func (o keyOrder) list(level int) string {
	text := fmt.Sprintf("%s relin=%t galois=%v", o.params.Name(), o.need.Relin, o.need.Galois)
	if level < o.params.MaxLevel() {
		text += fmt.Sprintf(" level=%d", level)
	}
	return text
}

// file returns the file name of a key set. It binds the set to the secret key, by its mark, to the
// list of keys that it holds, and to its regions: a replacement key must not be paired with its
// predecessor's sets.
func (o keyOrder) file(mark abi.Digest, level int) string {
	parts := [][]byte{[]byte(o.list(level)), mark[:]}
	if len(o.regions) > 0 {
		parts = append(parts, fmt.Appendf(nil, "%q", o.regions))
	}
	d := abi.LabelledDigest("cerberus client key list v1", parts...)
	return path.Join(keySetFolder, o.name, o.params.Name()+"-"+d.Short())
}

func secretName(name, params string) (string, error) {
	for _, part := range []string{name, params} {
		if part == "" || len(part) > abi.NameBytesMax || strings.ContainsAny(part, `/\.: `) {
			return "", fmt.Errorf("%w: %.80q is not a valid key name: use letters, digits, - and _",
				ErrUsage, part)
		}
	}
	return path.Join(secretFolder, name, params+secretSuffix), nil
}

// NewKey generates a secret key for a parameter set. The name must not be in use.
func (c *Client) NewKey(name, params string) error {
	p, err := c.params(params)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUsage, err)
	}
	file, err := secretName(name, params)
	if err != nil {
		return err
	}
	c.keysMu.Lock()
	defer c.keysMu.Unlock()
	if err := c.newSecret(context.Background(), file, p); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return fmt.Errorf("%w: key %s for %s already exists", ErrUsage, name, params)
}

// Keys lists the secret keys in the store.
func (c *Client) Keys() ([]KeyInfo, error) {
	files, err := c.store.List(secretFolder)
	if err != nil {
		return nil, err
	}
	sets, err := c.store.List(keySetFolder)
	if err != nil {
		return nil, err
	}
	var out []KeyInfo
	for _, f := range files {
		name, file := path.Split(strings.TrimPrefix(f, secretFolder+"/"))
		params, ok := strings.CutSuffix(file, secretSuffix)
		if !ok {
			continue
		}
		k := KeyInfo{Name: path.Clean(name), Params: params}
		prefix := path.Join(keySetFolder, k.Name, params+"-")
		for _, s := range sets {
			k.KeySets += count(strings.HasPrefix(s, prefix))
		}
		out = append(out, k)
	}
	return out, nil
}

// ExportKey returns the bytes of a secret key. The caller must encrypt them under a passphrase
// immediately, and then clear them.
func (c *Client) ExportKey(name, params string) ([]byte, error) {
	file, err := secretName(name, params)
	if err != nil {
		return nil, err
	}
	raw, err := c.store.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, noKey(name, params)
	}
	return raw, err
}

// ImportKey stores an exported secret key. The name must not be in use. If params is empty, the
// parameter set is read from the key.
func (c *Client) ImportKey(name, params string, raw []byte) error {
	params = cmp.Or(params, lattigo.SecretParams(raw))
	p, err := fhe.ParamsByName(params)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUsage, err)
	}
	secret, err := lattigo.ParseSecret(p, raw)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUsage, err)
	}
	secret.Wipe() // it was made to check raw only
	file, err := secretName(name, params)
	if err != nil {
		return err
	}
	c.keysMu.Lock()
	defer c.keysMu.Unlock()
	if err := c.store.Create(file, raw); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return fmt.Errorf("%w: key %s for %s already exists; import under another name", ErrUsage,
		name, params)
}

// RemoveKey deletes a secret key and the key sets made from it. Results that were encrypted
// under it can never be read again; requests under way that need it are refused. Renewed keys
// that were derived from it last as long as their requests and journal entries.
func (c *Client) RemoveKey(name, params string) error {
	file, err := secretName(name, params)
	if err != nil {
		return err
	}
	c.keysMu.Lock()
	defer c.keysMu.Unlock()
	raw, err := c.store.Read(file)
	clear(raw)
	if errors.Is(err, fs.ErrNotExist) {
		return noKey(name, params)
	}
	sets, err := c.store.List(path.Join(keySetFolder, name))
	if err != nil {
		return err
	}
	sets = slices.DeleteFunc(sets, func(s string) bool {
		return !strings.HasPrefix(path.Base(s), params+"-")
	})
	for _, f := range append(sets, file) {
		if err := c.store.Remove(f); err != nil {
			return err
		}
	}
	c.wipeKeys(heldPrefix(name, params))
	return nil
}
