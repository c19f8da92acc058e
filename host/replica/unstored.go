package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
)

// ReadAllEvenIfFull is like [Store.ReadAll]. If this node has no room for the blob, it reads it
// from a holder into memory, and stores nothing.
func (s *Store) ReadAllEvenIfFull(
	ctx context.Context, d abi.Digest, limit int64, why holdings.Why,
) ([]byte, error) {
	data, err := s.ReadAll(ctx, d, limit, why)
	if !errors.Is(err, blob.ErrDiskFull) && !errors.Is(err, blob.ErrStoreFull) {
		return data, err
	}

	// ReadAll has checked the blob's size before it looked for room.
	b, err := s.locate(ctx, d)
	if err != nil {
		return nil, err
	}

	cluster, err := s.mayHold(b)
	if err != nil {
		return nil, err
	}

	var reasons []error
	for _, holder := range slices.Concat(s.sourcesOf(b, cluster)) {
		data, err := s.readFrom(ctx, b, holder)
		if err == nil || ctx.Err() != nil {
			return data, err
		}
		reasons = append(reasons, sourceError(holder, err))
	}
	return nil, fmt.Errorf("%w: %w", ErrUnavailable, joined(reasons))
}

// readFrom reads a whole blob from one holder, and checks its digest.
func (s *Store) readFrom(ctx context.Context, b Blob, holder abi.Address) ([]byte, error) {
	d := &download{store: s, blob: b}
	data := make([]byte, 0, b.Bytes)
	for index := 0; int64(len(data)) < b.Bytes; index++ {
		chunk, err := d.ask(ctx, holder, s.cfg.ChunkTimeout, index)
		if err != nil {
			return nil, err
		}
		data = append(data, chunk...)
	}

	if abi.SumDigest(data) != b.Digest {
		d.accuse(ctx, holder, blob.ErrMismatch)
		return nil, blob.ErrMismatch
	}
	return data, nil
}
