// Package catalog connects the log's table of blobs with the replicas that the nodes store.
//
// [Catalog.Publish] replicates a blob to enough nodes and records it in the log. [Directory]
// gives package replica the log's view of blobs and nodes. [BlobPeers] and [BlobServer] are
// the client and server for blob transfers between nodes.
//
// The package holds no blob data: package blob stores it, and package replica copies it.
//
// # Caveats
//
// The log records a blob only after enough nodes have it on disk.
package catalog
