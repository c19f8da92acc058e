package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// cacheTestInterval is the time between two tests of the cache directory, and cacheTestBytes the
	// size of the file that a test writes.
	cacheTestInterval, cacheTestBytes = 5 * time.Second, 1 << 20
	// votersInterval is the time between two requests for the cluster's voters.
	votersInterval = 30 * time.Second
)

// every calls fn now, and then in the background at an interval until ctx ends.
func (w *worker) every(ctx context.Context, interval time.Duration, fn func()) {
	fn()
	w.work.Go(func() {
		for retry.Sleep(ctx, interval) == nil {
			fn()
		}
	})
}

// watchVoters keeps the client's list of voters current, so that the worker can finish its
// assignments at another voter when its own fails.
func (w *worker) watchVoters(ctx context.Context) {
	var lastKnown, lastVoters int
	w.every(ctx, votersInterval, func() {
		call, stop := context.WithTimeout(ctx, pollTimeout)
		defer stop()
		switch known, voters, err := w.LearnVoters(call); {
		case err != nil, known == lastKnown && voters == lastVoters: // polls report an outage
		case known < voters:
			w.Log.WarnContext(ctx, "cannot connect to all voters, so the loss of one may stop this "+
				"worker; allow connections to the endpoints in `cerberus cluster nodes`, or list proxies "+
				"for them in --node", "known", known, "voters", voters)
			lastKnown, lastVoters = known, voters
		default:
			w.Log.InfoContext(ctx, "connected to the cluster", "voters", voters)
			lastKnown, lastVoters = known, voters
		}
	})
}

// watchCache withholds the worker's slots while its cache directory cannot be written. A large
// proof needs that directory, and a failure costs a bonded pool a stake.
func (w *worker) watchCache(ctx context.Context) {
	failing := false
	w.every(ctx, cacheTestInterval, func() {
		err := w.blobs.test()
		if failing == (err != nil) {
			return
		}
		if failing = err != nil; failing {
			w.Log.WarnContext(ctx, "taking no tasks", "error", err)
		} else {
			w.Log.InfoContext(ctx, "the cache directory is usable again")
		}
		w.change(func() { w.cacheFails = failing })
	})
}

// test writes and deletes a file in the cache directory. After a failure it frees some space.
func (b *blobs) test() error {
	_ = os.MkdirAll(b.dir, 0o700) // in case it was deleted; the write reports a failure
	f, err := os.CreateTemp(b.dir, "test-")
	if err == nil {
		_, err = f.Write(make([]byte, cacheTestBytes))
		err = errors.Join(err, f.Close())
		_ = os.Remove(f.Name()) // otherwise it expires
	}
	if err != nil {
		b.remove(time.Minute)
		return fmt.Errorf("%w: %w", errCache, err)
	}
	return nil
}
