// Package chores implements a node's event dispatch and garbage collection.
//
// [Chores.Follow] delivers the log's events to every [Listener] and deletes the blobs that the
// log has removed. [Chores.Collect] prunes old uploads, tasks and blobs. [Chores.ExpireLeases]
// requeues tasks whose attempt has timed out. Blob replication is in package replica.
//
// # Caveats
//
// Only the leader proposes pruning and requeuing, on behalf of the whole cluster.
package chores
