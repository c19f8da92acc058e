// Package form implements cluster bootstrap: it joins separate nodes into a cluster.
//
// Operators start N nodes with the same flags: the initial cluster size, the endpoints of the
// other nodes, and a file with a shared token. The nodes form one cluster regardless of start
// order and restarts, and the flags have no effect afterwards. A node can also join an
// existing cluster if an admin has issued its token.
//
// A [Meeting] is one node's side of the protocol. [Meeting.Run] discovers the other nodes and
// returns when this node is to bootstrap the cluster, or when another member has made contact.
// [Meeting.Settle] finishes the protocol once the log is complete. The Meeting also serves the
// other nodes' requests as a peer.Forming, even after that.
//
// Leader election and membership changes in an existing cluster are up to raft and the
// replicated state.
//
// # Bootstrap protocol
//
//  1. Each node announces itself to every endpoint. Both sides prove that they know the token
//     without revealing it.
//  2. Once N nodes have met, the one with the smallest address (the founder) asks the others to
//     promise not to bootstrap with another node. A node persists its promise before sending
//     it, and gives only one at a time.
//  3. With all promises, the founder bootstraps the cluster with exactly these nodes, and raft
//     contacts them. If one is missing, it releases all promises and discovery restarts.
//
// A node never belongs to two clusters, because bootstrapping needs the promise of every
// member. A promise ends when the node's log starts or when the founder releases it.
//
// # Caveats
//
// If a founder is permanently lost after it received promises and before it made contact, the
// other nodes wait for it indefinitely. An operator must then make sure that the founder
// cannot return, and delete their promise files.
package form
