package host

import "context"

// AnnounceSetup proposes the node's setup, whatever the cluster's level is.
func (n *Node) AnnounceSetup(ctx context.Context) error {
	return n.setSetup(ctx, n.book.Self(), n.opts.Setup.Verifier())
}
