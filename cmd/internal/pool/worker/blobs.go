package worker

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// cacheLife is how long an unused key set stays on disk.
	cacheLife = time.Hour
	// cacheSets is the size of the cache, in key sets of the largest size.
	cacheSets = 10
)

var errCache = errors.New("the cache directory is unusable; free some space, or set --cache-dir")

// blobs reads blobs from a node and checks their digests. Key sets are cached on disk. Ciphertexts
// are held in memory, and only during their assignment.
type blobs struct {
	life context.Context //nolint:containedctx // the readers' interfaces have no context
	node cerberusv1connect.WorkerServiceClient
	dir  string
	// keyBytesMax bounds a key set.
	keyBytesMax int64
	// caching has a lock for each first byte of a digest, so that a key set is downloaded once.
	caching [256]sync.Mutex
	// expired is the time of the last [blobs.expire].
	expired time.Time

	mu sync.Mutex
	// held may have a blob several times, for several assignments.
	held []blob.Summed
}

// Put holds a blob in memory until [blobs.release].
func (b *blobs) Put(data []byte) (abi.Digest, error) {
	summed := blob.Sum(data)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.held = append(b.held, summed)
	return summed.Digest(), nil
}

// find returns a blob that is held in memory, or nil. It drops one hold if release is set.
func (b *blobs) find(d abi.Digest, release bool) (data []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if i := slices.IndexFunc(b.held, func(s blob.Summed) bool { return s.Digest() == d }); i >= 0 {
		if data = b.held[i].Data(); release {
			b.held = slices.Delete(b.held, i, i+1)
		}
	}
	return data
}

// release undoes one [blobs.Put], and returns the blob.
func (b *blobs) release(d abi.Digest) []byte { return b.find(d, true) }

// ReadAll returns a blob of at most limit bytes.
func (b *blobs) ReadAll(d abi.Digest, limit int64) ([]byte, error) {
	if data := b.find(d, false); data != nil {
		return data, nil
	}
	var data bytes.Buffer
	err := b.download(b.life, &data, d, limit)
	return data.Bytes(), err
}

// Open returns a blob to read from, and its size.
func (b *blobs) Open(d abi.Digest) (io.ReadCloser, int64, error) {
	if f, err := os.Open(b.path(d)); err == nil {
		// A damaged key set would give a wrong result, which can cost a stake.
		sum := sha256.New()
		size, readErr := io.Copy(sum, f)
		if _, err := f.Seek(0, io.SeekStart); errors.Join(err, readErr) == nil &&
			bytes.Equal(sum.Sum(nil), d[:]) {
			return f, size, nil
		}
		_, _ = f.Close(), os.Remove(f.Name()) // the node has a good copy
	}
	data, err := b.ReadAll(d, max(int64(bundle.BytesMax), b.keyBytesMax))
	return io.NopCloser(bytes.NewReader(data)), int64(len(data)), err
}

func (b *blobs) path(d abi.Digest) string { return filepath.Join(b.dir, hex.EncodeToString(d[:])) }

// cache downloads a key set to disk, unless it is there.
func (b *blobs) cache(ctx context.Context, d abi.Digest) error {
	b.caching[d[0]].Lock()
	defer b.caching[d[0]].Unlock()
	if now := clock.System(); d.IsZero() || os.Chtimes(b.path(d), now, now) == nil {
		return nil
	}
	defer b.remove(cacheLife)
	_ = os.MkdirAll(b.dir, 0o700) // in case it was deleted; the write reports a failure
	err := atomicfile.WriteFunc(b.path(d), 0o600, func(f *os.File) error {
		return b.download(ctx, f, d, b.keyBytesMax)
	})
	if _, onDisk := errors.AsType[*fs.PathError](err); onDisk {
		b.remove(time.Minute)
		return fmt.Errorf("%w: %w", errCache, err)
	}
	return err
}

// expire deletes the files that were idle for cacheLife. It must not be called concurrently.
func (b *blobs) expire() {
	if now := clock.System(); now.Sub(b.expired) > time.Minute {
		b.expired = now
		b.remove(cacheLife)
	}
}

// remove deletes the files that were idle for a duration, and the oldest key sets beyond the
// cache's size. A failure leaves them for the next time.
func (b *blobs) remove(idle time.Duration) {
	entries, _ := os.ReadDir(b.dir)
	var files []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	var size int64
	for _, f := range files {
		keySet := len(f.Name()) == hex.EncodedLen(sha256.Size) // other files are still being written
		if keySet {
			size += f.Size()
		}
		if keySet && size/cacheSets > b.keyBytesMax || clock.System().Sub(f.ModTime()) > idle {
			_ = os.Remove(filepath.Join(b.dir, f.Name()))
		}
	}
}

// download writes a blob to w, and checks its digest.
func (b *blobs) download(ctx context.Context, w io.Writer, d abi.Digest, limit int64) error {
	sum := sha256.New()
	err := b.copy(ctx, io.MultiWriter(w, sum), &cerberusv1.FetchRequest{Digest: d[:]}, limit)
	if err == nil && !bytes.Equal(sum.Sum(nil), d[:]) {
		err = fmt.Errorf("the node sent other bytes for blob %s", d.Short())
	}
	return err
}

// copy writes all parts of a blob or setup to w. It waits while no node is reachable.
func (b *blobs) copy(
	ctx context.Context, w io.Writer, req *cerberusv1.FetchRequest, limit int64,
) error {
	for {
		var part *cerberusv1.FetchResponse
		err := retry.While(ctx, retryPause, transient, func() (err error) {
			part, err = b.node.Fetch(ctx, req)
			return err
		})
		if err != nil {
			return err
		}
		req.Offset += int64(len(part.GetData()))
		if total := part.GetTotalBytes(); total > limit || req.GetOffset() > total {
			return fmt.Errorf("the node sent a blob of %d bytes; the limit is %d", total, limit)
		}
		if _, err := w.Write(part.GetData()); err != nil || len(part.GetData()) == 0 ||
			req.GetOffset() == part.GetTotalBytes() {
			return err
		}
	}
}

// transient reports whether a call failed on the way, or at a node that asks for a retry.
func transient(err error) bool {
	e, ok := errors.AsType[*client.RPCError](err)
	return errors.Is(err, client.ErrUnreachable) ||
		ok && slices.Contains([]string{"", "busy", "disk_full", "not_leader", "nonce_reused"}, e.Reason)
}
