package state

// SnapshotVersion is the version of the snapshot of a cluster at level 0.
//
// Deprecated: The version depends on the cluster level; see [EncodedLevel].
const SnapshotVersion = snapshotClustered
