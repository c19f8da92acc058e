package replica

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/internal/retry"
)

// chunksInFlight is how many chunks of one blob are asked for at once.
const chunksInFlight = 4

// part is a chunk that arrived: who gave it, and what it was. A chunk that was there before
// has no giver.
type part struct {
	from abi.Address
	sum  abi.Digest
}

// download brings one blob from other nodes into the local store.
//
// Only the digest of the whole is known. When the whole does not have it, chunks of several
// nodes do not tell whose was wrong: then the nodes are asked alone, one after the other, and
// the chunks of before are compared with the good ones.
type download struct {
	store *Store
	blob  Blob
	from  *sources
	why   holdings.Why

	mu sync.Mutex
	// liars are the nodes that gave wrong bytes.
	liars []abi.Address
}

func (d *download) upload() blob.Upload {
	// Replacing a lost copy can wait, and would take the room in which accepted tasks end.
	replaces := d.why == holdings.Repair || d.why == holdings.Copy && d.blob.Committed
	return blob.Upload{
		Digest: d.blob.Digest, Bytes: d.blob.Bytes, Owner: d.store.cfg.Self,
		Owed: d.blob.Owed && !replaces,
	}
}

func (d *download) run(ctx context.Context) error {
	for {
		parts, err := d.attempt(ctx, d.from)
		if !errors.Is(err, blob.ErrMismatch) {
			return err
		}
		liar, sure := onlyGiver(parts)
		if !sure {
			return d.alone(ctx, parts)
		}
		d.from.ban(liar, err)
		d.accuse(ctx, liar, err)
	}
}

// alone asks one node after the other for the whole, after chunks of several nodes did not fit
// together.
func (d *download) alone(ctx context.Context, mixed map[int]part) error {
	var reasons []error
	for _, node := range d.from.left() {
		d.store.local.Drop(d.upload().ID(), d.store.cfg.Self)
		good, err := d.attempt(ctx, newSources([]abi.Address{node}, nil))
		switch {
		case err == nil:
			d.compare(ctx, mixed, good)
			return nil
		case errors.Is(err, blob.ErrMismatch):
			d.accuse(ctx, node, err)
		case ctx.Err() != nil || !errors.Is(err, ErrUnavailable):
			return err
		}
		reasons = append(reasons, sourceError(node, err))
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, joined(reasons))
}

// compare finds out whose chunks were wrong.
func (d *download) compare(ctx context.Context, mixed, good map[int]part) {
	for i, p := range mixed {
		if !p.from.IsZero() && p.sum != good[i].sum {
			d.accuse(ctx, p.from, blob.ErrMismatch)
		}
	}
}

// accuse records, once, that a node gave wrong bytes.
func (d *download) accuse(ctx context.Context, node abi.Address, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.Contains(d.liars, node) {
		d.liars = append(d.liars, node)
		d.store.accuse(ctx, node, d.blob, err)
	}
}

// onlyGiver returns the node that gave every chunk, and false if there were several.
func onlyGiver(parts map[int]part) (abi.Address, bool) {
	var node abi.Address
	for _, p := range parts {
		if p.from.IsZero() || (!node.IsZero() && p.from != node) {
			return abi.Address{}, false
		}
		node = p.from
	}
	return node, !node.IsZero()
}

// attempt downloads what is missing and publishes the blob. It returns every chunk, and
// [blob.ErrMismatch] if they do not make the blob.
func (d *download) attempt(ctx context.Context, from *sources) (map[int]part, error) {
	s := d.store
	var progress blob.Progress
	err := s.room(ctx, func() (err error) {
		progress, err = s.local.Start(d.upload(), 0, math.MaxInt64)
		return err
	})
	if err != nil {
		return nil, err
	}
	parts := make(map[int]part)
	chunks := int((d.blob.Bytes + blob.ChunkBytes - 1) / blob.ChunkBytes)
	for i := range chunks {
		parts[i] = part{}
	}
	if err := d.chunks(ctx, progress, from, parts); err != nil {
		return nil, err
	}
	return parts, s.admit(d.blob.Digest, d.why, func(matched func()) error {
		_, err := s.local.Finish(progress.ID, s.cfg.Self, matched)
		return err
	})
}

// chunks downloads the missing chunks, several at once, and notes them in parts.
func (d *download) chunks(
	ctx context.Context, progress blob.Progress, from *sources, parts map[int]part,
) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	todo := make(chan int)
	var mu sync.Mutex
	var work sync.WaitGroup
	for range chunksInFlight {
		work.Go(func() {
			for i := range todo {
				p, err := d.chunk(ctx, progress.ID, from, i)
				if err != nil {
					cancel(err)
					return
				}
				mu.Lock()
				parts[i] = p
				mu.Unlock()
			}
		})
	}
	for _, r := range progress.Missing {
		for i := r.First; i < r.End && ctx.Err() == nil; i++ {
			select {
			case todo <- i:
			case <-ctx.Done():
			}
		}
	}
	close(todo)
	work.Wait()
	return context.Cause(ctx)
}

// chunk gets one chunk from whoever gives it soonest.
func (d *download) chunk(
	ctx context.Context, id blob.UploadID, from *sources, index int,
) (part, error) {
	for {
		node, wait, err := from.pick()
		if err != nil {
			return part{}, err
		}
		if err := retry.Sleep(ctx, wait); err != nil {
			return part{}, err
		}
		began := d.store.cfg.Now()
		data, err := d.ask(ctx, node, from.patience(node, d.store.cfg.ChunkTimeout), index)
		ended := d.store.cfg.Now()
		if ctx.Err() != nil {
			return part{}, ctx.Err()
		}
		if errors.Is(err, ErrPeer) {
			from.ban(node, err)
			d.accuse(ctx, node, err)
			continue
		}
		if errors.Is(err, blob.ErrUnknown) || errors.Is(err, ErrRegion) {
			if node == coldNode() {
				d.store.archive.drop(d.blob.Digest)
			}
			from.ban(node, err) // asking again would not help
			continue
		}
		if err != nil {
			from.failed(node, began, ended, err)
			continue
		}
		from.gave(node, ended.Sub(began))
		sum, err := d.store.local.Fill(id, d.store.cfg.Self, index, data)
		return part{from: node, sum: sum}, err
	}
}

// ask reads one chunk and refuses an answer of the wrong length.
func (d *download) ask(
	ctx context.Context, node abi.Address, patience time.Duration, index int,
) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	offset := int64(index) * blob.ChunkBytes
	want := int(min(blob.ChunkBytes, d.blob.Bytes-offset))
	var data []byte
	var err error
	total := d.blob.Bytes
	if node == coldNode() {
		data, err = d.store.cfg.Cold.ReadBlob(ctx, d.blob.Digest, offset, want)
		switch {
		case err == nil || errors.Is(err, blob.ErrUnknown) || errors.Is(ctx.Err(), context.Canceled):
		case errors.Is(err, blob.ErrSize):
			err = fmt.Errorf("%w: %w", ErrPeer, err)
		default:
			d.store.complain(d.store.life, "reading a blob from the bucket failed", d.blob.Digest, err)
			err = errColdRead // where the bucket is does not concern whoever asks
		}
	} else {
		data, total, err = d.store.cfg.Peers.ReadBlob(ctx, node, d.blob.Digest, offset, want)
	}
	if err != nil {
		return nil, err
	}
	if total != d.blob.Bytes || len(data) != want {
		return nil, fmt.Errorf("%w: %d bytes of %d, not %d of %d", ErrPeer, len(data), total, want,
			d.blob.Bytes)
	}
	return data, nil
}
