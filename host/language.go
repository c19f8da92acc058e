package host

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/holdings"
)

// readModel reads from a part of a language model, and fetches the part if this node lacks it.
func (n *Node) readModel(
	ctx context.Context, part abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	return n.replicas.ReadRange(ctx, part, offset, limit, holdings.Run)
}
