package replica

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
)

// HandOver prepares the removal of a node. It returns once the log names another live holder for
// each blob that only this node held, and [ErrCopies] if ctx ends first. It does not wait for a
// silent node, nor for blobs that no other live node may hold.
func (s *Store) HandOver(ctx context.Context, node abi.Address) error {
	pending, err := s.cfg.Directory.Blobs(abi.Digest{}, surveyBlobs)
	for page := pending; err == nil && len(page) == surveyBlobs; pending = append(pending, page...) {
		page, err = s.cfg.Directory.Blobs(page[len(page)-1].Digest, surveyBlobs)
	}
	for err == nil {
		if pending, err = s.handOverOnce(ctx, node, pending); len(pending) == 0 {
			break
		}
		if retry.Sleep(ctx, 2*holdDelay) != nil {
			return fmt.Errorf("%w: %s still has the only live copy of %d blobs", ErrCopies, node,
				len(pending))
		}
	}
	return err
}

// handOverOnce copies and returns those of the blobs whose only live holder is still node.
func (s *Store) handOverOnce(
	ctx context.Context, node abi.Address, blobs []Blob,
) (pending []Blob, _ error) {
	cluster, err := s.cfg.Directory.Cluster()
	if leaving, _ := cluster.node(node); err != nil || !leaving.Alive {
		return nil, err
	}
	for _, b := range blobs {
		b, known, err := s.cfg.Directory.Blob(b.Digest)
		if err != nil {
			return nil, err
		}
		if !known || !b.heldBy(node) {
			continue
		}
		others := slices.DeleteFunc(cluster.eligible(b), func(a abi.Address) bool { return a == node })
		if len(others) == 0 || slices.ContainsFunc(others, b.heldBy) {
			continue
		}
		pending = append(pending, b)
		// A node outside the blob's regions can only wait for the holder's own repair.
		switch {
		case ctx.Err() != nil:
		case node == s.cfg.Self:
			if done, reasons := s.copyTo(ctx, b, rank(b.Digest, others), 1); len(done) == 0 {
				err = joined(reasons)
			}
		case slices.Contains(others, s.cfg.Self):
			err = s.ServeCopy(ctx, node, b)
		}
		if err != nil {
			s.complain(ctx, "handing over a blob failed", b.Digest, err)
		}
	}
	return pending, nil
}
