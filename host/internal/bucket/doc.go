// Package bucket stores a node's blobs in an S3-compatible bucket. It is the cold store of
// package replica.
//
// A [Bucket] belongs to one node, whose address is part of every object name:
//
//	<prefix>/<node>/<64 hex digits of the digest>
//
// Several nodes can therefore share a bucket without depending on each other's objects.
//
// # Caveats
//
// Deletion must be final, so a bucket that retains versions of deleted objects is rejected.
// For the same reason the bucket is not a backup: an object is deleted with its blob.
//
// Data read from a bucket is untrusted. The caller verifies it against its digest.
//
// The region that an operator declares for a node also applies to its bucket.
package bucket
