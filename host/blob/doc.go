// Package blob is a node's content-addressed store on disk. It holds modules, models, key sets,
// ciphertexts, Programs and Plans, each under its SHA-256 digest.
//
// A blob is written in resumable chunks ([Store.Start], [Store.PutChunk], [Store.Commit]) or in one
// call by the node itself ([Store.Put]). It becomes visible once it is durable: temporary file,
// fsync, rename, fsync of the directory. [Store.ReadRange] and [Store.ReadAll] read it. An
// unfinished upload survives a restart: a sidecar file holds the digest of every received chunk,
// and the chunks are verified when the upload resumes. Clients of one owner may upload the same
// blob concurrently; once one has committed it, the remaining calls of the others succeed.
//
// The store does no access control or reference counting: owners, kinds and references are in the
// replicated state. It encrypts nothing; owners encrypt secret data before they upload it.
//
// # Layout
//
//	blobs/ab/abcd…        a blob, named by its 64 hex digits and sharded by the first two
//	uploads/<id>.part     the data of an unfinished upload
//	uploads/<id>.state    its sidecar; see sidecar.go for the format
//	uploads/put-N.tmp     a blob that the node itself is writing
//	damaged/abcd…         a corrupt blob, quarantined for the operator
//
// # Caveats
//
// Bytes on disk are not trusted: a whole blob is hashed before it is first served after a start,
// and on every [Store.ReadAll]. A corrupt blob is quarantined and counts as missing, so it can be
// uploaded again.
//
// After a failed fsync the contents of the disk are unknown. The store then rejects all writes, and
// [Store.Failed] notifies the node, which must stop.
package blob
