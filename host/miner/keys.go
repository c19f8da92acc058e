package miner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/keyset"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

const (
	// commitBlocksMax bounds the key sets that are committed: about 100 seconds of one core.
	commitBlocksMax = 8192
	// commitQueueMax bounds the key sets that wait; others are committed when a proof meets
	// them again.
	commitQueueMax = 256
	// commitSuffix ends the names of the files that hold commitments.
	commitSuffix = ".keycommitments"
	// versionMark precedes the version of proofs in them.
	versionMark = ".v"
)

// keyCommitter commits to the key sets of repeated proofs, one after the other on one core,
// so that the verifiers of later proofs need not touch their polynomials. A proof that comes
// before its key set's commitments does without.
type keyCommitter struct {
	*logbook.Book

	// blobs has the key sets of the cluster, store those that are here.
	blobs replica.Reader
	store *blob.Store
	setup opening.Prover
	// dir holds a file for each key set and version that was committed under this setup.
	dir  string
	wake chan struct{}
	made atomic.Int64

	mu sync.Mutex
	// queue are the key sets to commit. seen has those of all proofs since the start, and whether they
	// were queued.
	queue []keysFor
	seen  map[keysFor]bool
}

// keysFor is a key set and the version of proofs that its commitments are for.
type keysFor struct {
	set     abi.Digest
	version identity.Version
}

// newKeyCommitter prepares the folder.
func newKeyCommitter(
	c *logbook.Book, blobs replica.Reader, store *blob.Store, setup opening.Prover, dir string,
) (*keyCommitter, error) {
	k := &keyCommitter{
		Book: c, blobs: blobs, store: store, setup: setup, wake: make(chan struct{}, 1),
		seen: make(map[keysFor]bool),
	}
	// Another setup's are of no use.
	k.dir = filepath.Join(dir, strings.TrimPrefix(setup.Verifier().Digest().String(), "sha256:"))
	if err := os.MkdirAll(k.dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the directory for key commitments: %w", err)
	}
	return k, nil
}

// noteProof records a proof without commitments to its key set, and queues the set at the second.
// Committing can cost more than a proof, and a full task of a table is the only one of its key.
func (k *keyCommitter) noteProof(set abi.Digest, v identity.Version) {
	k.mu.Lock()
	defer k.mu.Unlock()

	d := keysFor{set, identity.Version(v.Number())}
	queued, repeated := k.seen[d]
	if queued || len(k.queue) >= commitQueueMax {
		return
	}
	if len(k.seen) >= 16*commitQueueMax {
		clear(k.seen)
	}

	k.seen[d] = repeated
	if !repeated {
		return
	}

	k.queue = append(k.queue, d)
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// count is the number of key sets that were committed since the start.
func (k *keyCommitter) count() int64 {
	if k == nil {
		return 0
	}
	return k.made.Load()
}

func (k *keyCommitter) next() (d keysFor, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.queue) == 0 {
		return d, false
	}
	d, k.queue = k.queue[0], k.queue[1:]
	return d, true
}

// run commits until ctx ends.
func (k *keyCommitter) run(ctx context.Context) {
	for {
		d, ok := k.next()
		if !ok {
			select {
			case <-ctx.Done():
				return
			case <-k.wake:
			}
			continue
		}
		started := k.Now()
		c, err := k.commit(ctx, d)
		switch {
		case ctx.Err() != nil:
			return
		case errors.Is(err, errNotCommitted):
			k.Log.DebugContext(ctx, "skipped the commitment to a key set", "key_set", d.set, "cause", err)
		case err != nil:
			k.Log.WarnContext(ctx, "committing to a key set failed", "key_set", d.set, "error", err)
		case c != nil:
			k.made.Add(1)
			k.tidyOrWarn(ctx) // Clients renew their keys, so each new set tends to replace one.
			k.Log.InfoContext(ctx, "committed to a key set", "key_set", d.set, "commitments", c.Digest(),
				"seconds", k.Now().Sub(started).Seconds(), "bytes", len(c.Bytes()))
		}
	}
}

// errNotCommitted is returned for key sets that nobody commits to.
var errNotCommitted = errors.New("key set is not eligible for commitments")

// commit makes and keeps the commitments to a key set; nil if they are there. It never
// panics: a key set is anybody's bytes.
func (k *keyCommitter) commit(
	ctx context.Context, d keysFor,
) (checked *keyset.Checked, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("commit to keys: %v", cause)
		}
	}()
	if _, err := os.Stat(k.file(d)); err == nil {
		return nil, nil //nolint:nilnil // nothing to do is no error
	}
	keys, err := k.read(d.set)
	if err != nil {
		return nil, err
	}
	// On one core: nobody waits for it, and tasks need the others.
	c, err := keyset.Commit(ctx, keys, d.set, k.setup, keyset.Options{Version: d.version})
	if err != nil {
		return nil, err
	}
	// What leaves this node is checked as a verifier would: memory and disks err, too.
	checked, err = c.Check(ctx, keys, d.set, k.setup.Verifier())
	if err != nil {
		return nil, err
	}
	return checked, atomicfile.WriteCache(k.file(d), checked.Bytes(), 0o600)
}

// read loads a key set, unless it is larger than this node commits to.
func (k *keyCommitter) read(d abi.Digest) (*fhe.KeySet, error) {
	r, size, err := k.blobs.Open(d)
	if err != nil {
		return nil, fmt.Errorf("read key set: %w", err)
	}
	keys, err := readKeySet(r, size, k.setup.Verifier().Size())
	return keys, errors.Join(err, r.Close())
}

func readKeySet(r io.Reader, size int64, opening int) (*fhe.KeySet, error) {
	head := make([]byte, min(size, int64(fhe.KeySetPrefixMax)))
	if _, err := io.ReadFull(r, head); err != nil {
		return nil, fmt.Errorf("read key set: %w", err)
	}
	name, err := fhe.KeySetParams(head)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotCommitted, err)
	}
	params, err := fhe.ParamsByName(name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotCommitted, err)
	}
	if params.Bootstraps() || params.Forests() {
		return nil, fmt.Errorf("%w: %s has no proofs", errNotCommitted, name)
	}
	// A blob of the right length has at most that many keys.
	most := commitBlocksMax / keyset.Blocks(params, 1, opening)
	if size > fhe.KeySetBytes(params, most) {
		return nil, fmt.Errorf("%w: %d bytes of %s, more than %d keys", errNotCommitted, size, name,
			most)
	}
	return fhe.ReadKeySet(io.MultiReader(strings.NewReader(string(head)), r), params)
}

// find returns the commitments to a key set, or nil if there are none yet.
func (k *keyCommitter) find(
	p *fhe.Params, set abi.Digest, v identity.Version,
) *keyset.Checked {
	d := keysFor{set, identity.Version(v.Number())}
	data, err := os.ReadFile(k.file(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var c *keyset.Checked
	if err == nil {
		c, err = keyset.Restore(p, data)
	}
	if err == nil && (c.KeySet() != set || c.Version() != d.version ||
		c.Setup() != k.setup.Verifier().Digest()) {
		err = keyset.ErrKeys
	}
	if err != nil {
		// Proofs do without them; they are made again after the next start.
		k.Log.Warn("commitments to a key set are corrupt", "key_set", set, "error",
			errors.Join(err, os.Remove(k.file(d))))
		return nil
	}
	return c
}

func (k *keyCommitter) tidyOrWarn(ctx context.Context) {
	if err := k.tidy(); err != nil {
		k.Log.WarnContext(ctx, "deleting old key commitments failed", "error", err)
	}
}

// tidy deletes commitments to key sets that the store has no longer. They are made again if such a
// set returns.
func (k *keyCommitter) tidy() error {
	entries, err := os.ReadDir(k.dir)
	if err != nil {
		return fmt.Errorf("list key commitments: %w", err)
	}
	for _, e := range entries {
		word, ok := strings.CutSuffix(e.Name(), commitSuffix)
		word, _, _ = strings.Cut(word, versionMark)
		d, parseErr := abi.ParseDigest("sha256:" + word)
		if ok && parseErr == nil {
			if _, held := k.store.Has(d); held {
				continue
			}
			k.mu.Lock()
			maps.DeleteFunc(k.seen, func(x keysFor, _ bool) bool { return x.set == d })
			k.mu.Unlock()
		}
		err = errors.Join(err, os.Remove(filepath.Join(k.dir, e.Name())))
	}
	return err
}

// file names the version only if it is not the first, from when there was no other.
func (k *keyCommitter) file(d keysFor) string {
	name := strings.TrimPrefix(d.set.String(), "sha256:")
	if n := d.version.Number(); n > 1 {
		name = fmt.Sprintf("%s%s%d", name, versionMark, n)
	}
	return filepath.Join(k.dir, name+commitSuffix)
}
