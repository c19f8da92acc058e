package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
)

const (
	// copyTimeoutFirst and copyRate bound how long another node may take for a copy: a time
	// for everything, and one for its bytes, at this many in a second.
	copyTimeoutFirst = 15 * time.Second
	copyRate         = 4 << 20
	// copyPatience and copyRateUsual say in the same way when a further node is asked, because
	// the others take long.
	copyPatience  = 2 * time.Second
	copyRateUsual = 32 << 20
	// CopyTimeoutMax is the longest time that making copies of one blob takes.
	CopyTimeoutMax = 20 * time.Minute
)

// copyTimeout is how long one node may take for a copy.
func copyTimeout(bytes int64) time.Duration {
	return copyTimeoutFirst + time.Duration(bytes/copyRate)*time.Second
}

// Record proposes the log entry that names a blob and its holders, sorted. It returns nil when
// the log has it. An error that wraps [ErrRefused] says that it never will.
type Record func(ctx context.Context, holders []abi.Address) error

// StartUpload opens or resumes a client's upload, as [blob.Store.Start] does. Copies that are
// here only for the next use make room for it.
func (s *Store) StartUpload(
	ctx context.Context, up blob.Upload, ownerBytes, ownerBytesMax int64,
) (progress blob.Progress, err error) {
	err = s.room(ctx, func() error {
		progress, err = s.local.Start(up, ownerBytes, ownerBytesMax)
		return err
	})
	return progress, err
}

// CommitUpload finishes a client's upload, has enough nodes keep a copy, and then records it:
// the log never names a blob that one disk could lose. When it fails after the content was
// checked, the same call can be repeated. Errors are those of [blob.Store.Commit], of
// [Store.Publish] and of record.
func (s *Store) CommitUpload(
	ctx context.Context, id blob.UploadID, owner abi.Address, regions []string,
	record func(blob.Upload) Record,
) (blob.Upload, error) {
	up, err := s.local.Describe(id, owner)
	done, again := s.finished.find(id, owner)
	if err != nil && again {
		up, err = done, nil
	}
	if err != nil {
		return up, err
	}
	b := Blob{Digest: up.Digest, Bytes: up.Bytes, Regions: regions}
	if _, err := s.mayHold(b); err != nil {
		return up, err
	}
	release, err := s.claims.use(ctx, up.Digest)
	if err != nil {
		return up, err
	}
	defer release()
	if _, here := s.local.Has(up.Digest); !here || !again {
		s.fresh.promise(up.Digest, s.instant())
		err := s.admit(up.Digest, holdings.Upload, func(matched func()) error {
			_, err := s.local.Finish(id, owner, matched)
			return err
		})
		if err != nil {
			return up, err
		}
		s.finished.add(up)
	}
	return up, s.Publish(ctx, b, record(up))
}

// Publish has enough nodes keep a copy of a blob that is stored here, and then records it. It
// returns [ErrCopies] if too few could be found in time, [ErrRegion] if the blob may not lie
// here, or the error of record.
func (s *Store) Publish(ctx context.Context, b Blob, record Record) error {
	return s.PublishAll(ctx, []Blob{b}, func(ctx context.Context, holders [][]abi.Address) error {
		return record(ctx, holders[0])
	})
}

// PublishAll is [Store.Publish] for blobs that are recorded together: record gets the holders of
// each.
func (s *Store) PublishAll(
	ctx context.Context, blobs []Blob, record func(context.Context, [][]abi.Address) error,
) error {
	holders := make([][]abi.Address, len(blobs))
	for i, b := range blobs {
		release, err := s.claims.use(ctx, b.Digest)
		if err != nil {
			return err
		}
		defer release() // all are needed until they are recorded
		s.fresh.promise(b.Digest, s.instant())
		if holders[i], err = s.Spread(ctx, b); err != nil {
			return err
		}
		s.holds.regain(b.Digest)
	}
	err := record(ctx, holders)
	for _, b := range blobs {
		if err == nil || errors.Is(err, ErrRefused) {
			s.settled(b.Digest)
		}
		if err == nil {
			s.cache.drop(b.Digest)
		}
	}
	return err
}

// Spread has enough nodes keep a copy of a blob that is stored here, and returns all that have it
// on stable storage, this one included, sorted. The target is the replica count of the cluster's
// policy, or all live nodes of the blob's regions if they are fewer.
func (s *Store) Spread(ctx context.Context, b Blob) ([]abi.Address, error) {
	cluster, err := s.mayHold(b)
	if err != nil {
		return nil, err
	}
	if _, here := s.local.Has(b.Digest); !here {
		return nil, fmt.Errorf("%w: %s", blob.ErrUnknown, b.Digest)
	}
	// The same content may have been committed for fewer regions.
	known, committed, err := s.cfg.Directory.Blob(b.Digest)
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(cluster.eligible(b), func(a abi.Address) bool {
		n, _ := cluster.node(a)
		return a == s.cfg.Self || (committed && !known.allowed(n.Region))
	})
	want := min(cluster.Copies-1, len(others))
	holders, reasons := s.copyTo(ctx, b, rank(b.Digest, others), want)
	if len(holders) < want {
		return nil, fmt.Errorf("%w: %s has %d of %d: %w", ErrCopies, b.Digest, len(holders)+1,
			want+1, joined(reasons))
	}
	holders = append(holders, s.cfg.Self)
	slices.SortFunc(holders, compareAddresses)
	return holders, nil
}

func compareAddresses(a, b abi.Address) int { return slices.Compare(a[:], b[:]) }

// copyTo has nodes copy a blob from here until want of them have it, and returns these, and why
// others have not. It asks that many at once, the next one when one fails, and one more whenever
// they take long: a node that hangs must not hold back everybody who uploads.
func (s *Store) copyTo(
	ctx context.Context, b Blob, nodes []abi.Address, want int,
) (done []abi.Address, reasons []error) {
	ctx, cancel := context.WithTimeout(ctx, min(3*copyTimeout(b.Bytes), CopyTimeoutMax))
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	type result struct {
		node abi.Address
		err  error
	}
	results := make(chan result, len(nodes))
	var running int
	begin := func() {
		if len(nodes) == 0 || ctx.Err() != nil {
			return
		}
		node := nodes[0]
		nodes = nodes[1:]
		running++
		work.Go(func() { results <- result{node, s.offer(ctx, b, node)} })
	}
	for range want {
		begin()
	}
	late := time.NewTicker(copyPatience + time.Duration(b.Bytes/copyRateUsual)*time.Second)
	defer late.Stop()
	for len(done) < want && running > 0 {
		select {
		case r := <-results:
			running--
			if r.err == nil {
				done = append(done, r.node)
				continue
			}
			reasons = append(reasons, fmt.Errorf("%s: %w", r.node, r.err))
			begin()
		case <-late.C:
			begin()
		}
	}
	return done, reasons
}

// offer has one node copy a blob from here.
func (s *Store) offer(ctx context.Context, b Blob, node abi.Address) error {
	ctx, cancel := context.WithTimeout(ctx, copyTimeout(b.Bytes))
	defer cancel()
	withdraw := s.offers.add(b, node)
	defer withdraw()
	return s.cfg.Peers.CopyBlob(ctx, node, b)
}
