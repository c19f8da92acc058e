// Package replica replicates blobs across a cluster. It gives a node one view of its own store
// (package blob) and the copies on other nodes.
//
// A [Store] has four jobs. [Store.CommitUpload] and [Store.Publish] copy a blob to enough
// nodes before the log records it. [Store.ReadAll], [Store.ReadRange] and [Store.Open] read
// any blob of the cluster and fetch it if necessary; [Store.For] adapts them to the interfaces
// of worker, registry and validator. [Store.ServeRead], [Store.ServeCopy] and
// [Store.ServeHolding] serve other nodes. [Store.Run] scrubs and repairs in the background,
// and [Store.Collect] garbage collects the blobs that the log has removed.
//
// The package declares its own dependencies: a [Directory] for the replicated state and
// [Peers] for the other nodes. Transport, authentication and access control are up to the
// caller. host/replica/DESIGN.md describes each operation step by step.
//
// # Caveats
//
// Data from other nodes is stored as it arrives and verified as a whole before any reader sees
// it, because a blob's digest cannot verify a single chunk.
//
// A copy that this node fetched for its own use is only cached and does not count as a
// replica. It is evicted when space is needed, and the next reader fetches it again. Copies
// that the log records are never evicted.
package replica
