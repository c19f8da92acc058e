// Package host assembles, starts and stops a node. The node's components are in the packages
// below this one, which is the only package that knows all of them. Command cerberus reads the
// configuration and handles signals.
//
// [Open] creates a [Node] from [Options]. [Node.Start] starts serving and working,
// [Node.WaitReady] blocks until the node accepts tasks, [Node.Wait] blocks until it has to
// stop, and [Node.Close] shuts it down gracefully.
//
//	node, err := host.Open(ctx, opts)
//	…
//	err = errors.Join(node.Start(ctx), node.Wait(ctx), node.Close())
//
// open.go and work.go create and connect the components, boot.go runs the startup sequence,
// and setup.go gives the cluster the setup for its proofs.
//
// A public Brain's task passes api, internal/service, the log in raftstore, miner and validator. A
// question to a seal goes from api to internal/seal/member.
//
// # Caveats
//
// Only one process can use a data directory. A failed fsync is fatal: Wait returns the error,
// and the process must be restarted.
//
// [Node.Close] can block for a while: running tasks may finish, or are handed to other nodes.
package host
