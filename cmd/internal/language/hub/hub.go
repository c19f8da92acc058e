// Package hub downloads a model from the Hugging Face Hub, or from a mirror of it, into a cache.
//
// It takes only configuration, tokeniser and safetensors files, never a format that can hold code.
// The first complete download of a name pins its commit: later calls use the cache and no network.
package hub

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"syscall"
	"time"
)

// DefaultEndpoint is the address of the Hugging Face Hub.
const DefaultEndpoint = "https://huggingface.co"

// DefaultBytesMax is the default of [Options.BytesMax].
const DefaultBytesMax = 256 << 30

// The errors of [Fetch] wrap these causes.
var (
	ErrName      = errors.New("invalid model name")
	ErrNotFound  = errors.New("not found")
	ErrDenied    = errors.New("access denied")
	ErrNoWeights = errors.New("the model has no safetensors weights")
	ErrTooLarge  = errors.New("too large")
	ErrCorrupt   = errors.New("the download is corrupt")
	ErrNetwork   = errors.New("the download is incomplete")
	ErrOffline   = errors.New("the hub cannot be reached")
	ErrResponse  = errors.New("the hub's response is invalid")
	ErrDiskFull  = errors.New("the disk is full")
)

// Options configures [Fetch]. Only CacheDir is required.
type Options struct {
	// CacheDir is the directory of the cache. Fetch creates it if necessary.
	CacheDir string
	// Endpoint is the value of HF_ENDPOINT. The default is [DefaultEndpoint].
	Endpoint string
	// Token is the value of HF_TOKEN. It is sent to the endpoint's scheme, host and port only.
	Token string
	// BytesMax bounds the total size of a model's files. The default is [DefaultBytesMax].
	BytesMax int64
	// Offline makes every request fail with [ErrOffline], so that only the cache serves.
	Offline bool
	// FailFast makes Fetch return [ErrOffline] without a retry if its first request gets no response
	// within five seconds.
	FailFast bool
	// Transport makes the requests. The default is [http.DefaultTransport].
	Transport http.RoundTripper
	// Announce is called once before the weights are downloaded, and not if the cache is complete.
	// If it returns an error, Fetch stops with that error.
	Announce func(Snapshot) error
	// Progress is called after Announce as bytes arrive. Bytes in the cache count as done, and done
	// falls back if a file has to start again.
	Progress func(done, total int64)
	// Notice receives a sentence before each wait for a rate limit.
	Notice func(string)

	// retryDelay is the first pause before a retry, and idleTimeout is the longest wait for the next
	// byte. firstTimeout is that of FailFast. Tests shorten them.
	retryDelay, idleTimeout, firstTimeout time.Duration
}

// A Snapshot is one commit of a model in the cache.
type Snapshot struct {
	// Dir is the directory with the model's files.
	Dir string
	// Commit is the hash of the commit, in hexadecimal.
	Commit string
	// Licence is the licence that the model's card states, such as "apache-2.0", or empty.
	Licence string
	// Bytes is the total size of the files.
	Bytes int64
}

// Fetch returns the snapshot of the model OWNER/NAME or OWNER/NAME@REVISION, where the revision is
// a branch, a tag or a commit. It verifies every file, also those in the cache, and downloads those
// that are missing or damaged. After an error, the next call resumes the download.
func Fetch(ctx context.Context, name string, opts Options) (Snapshot, error) {
	repository, revision, ok := parseName(name)
	if !ok {
		return Snapshot{}, fmt.Errorf("%w %.200q: write OWNER/NAME or OWNER/NAME@REVISION", ErrName, name)
	}
	if opts.CacheDir == "" {
		return Snapshot{}, errors.New("hub: Options.CacheDir is empty")
	}
	c, err := newClient(opts)
	if err != nil {
		return Snapshot{}, err
	}
	f := &fetch{
		opts: opts, client: c, repository: repository,
		cache: cache(filepath.Join(opts.CacheDir, filepath.FromSlash(repository))),
	}
	snapshot, err := f.run(ctx, revision)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = fmt.Errorf("%w (%w); free some space in %s and try again to resume",
			ErrDiskFull, err, opts.CacheDir)
	}
	if err != nil {
		return Snapshot{}, fmt.Errorf("download %s: %w", name, err)
	}
	return snapshot, nil
}

// A fetch is one call of [Fetch].
type fetch struct {
	opts       Options
	client     *client
	cache      cache
	repository string
}

func (f *fetch) run(ctx context.Context, revision string) (Snapshot, error) {
	r, pinned := f.cache.load(revision)
	if !pinned {
		var err error
		if r, err = f.resolve(ctx, revision); err != nil {
			return Snapshot{}, err
		}
	}
	snapshot := Snapshot{Dir: f.cache.dir(r.Commit), Commit: r.Commit, Licence: r.Licence}
	var missing []file
	var done int64
	for _, file := range r.Files {
		snapshot.Bytes += file.Size
		if file.verify(ctx, f.cache.path(r.Commit, file.Path)) == nil {
			done += file.Size
		} else {
			missing = append(missing, file)
		}
	}
	if err := ctx.Err(); err != nil {
		return Snapshot{}, err
	}
	if limit := cmp.Or(f.opts.BytesMax, DefaultBytesMax); snapshot.Bytes > limit {
		return Snapshot{}, fmt.Errorf("the model is %w: it has %d bytes, and the limit is %d; "+
			"choose a smaller one", ErrTooLarge, snapshot.Bytes, limit)
	}
	if len(missing) > 0 && f.opts.Announce != nil {
		if err := f.opts.Announce(snapshot); err != nil {
			return Snapshot{}, err
		}
	}
	for _, file := range missing {
		err := f.download(ctx, r.Commit, file, func(size int64) {
			if f.opts.Progress != nil {
				f.opts.Progress(done+size, snapshot.Bytes)
			}
		})
		if err != nil {
			return Snapshot{}, err
		}
		done += file.Size
	}
	if pinned {
		return snapshot, nil
	}
	return snapshot, f.cache.store(revision, r)
}
