package replica

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
)

// Has reports whether this node has a blob, on its disk or in its cold store.
func (s *Store) Has(d abi.Digest) bool { return s.has(d) }

// lose counts a blob that this node held and no node can supply, and tells the log.
func (s *Store) lose(ctx context.Context, d abi.Digest, cause error) {
	if s.holds.add(d, false) {
		s.counts.lost.Add(1)
		s.complain(ctx, "no node can supply a missing copy", d, cause)
	}
}
