package state

import (
	"bytes"
	"slices"

	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// TakesBlobsWithTasks reports whether a submission may commit its inputs, and a result its outputs.
func (v *View) TakesBlobsWithTasks() bool { return v.s.level >= level.InlineBlobs }

// bring commits a command's inline ciphertexts, each of which the command must name, and then
// applies the rest of the command. A refusal rolls all of them back.
func (c *call) bring(blobs []*raftlogv1.CommitBlob, named []NamedBlob, rest func() *Error) (
	err *Error,
) {
	if len(blobs) > len(named) {
		return refuse(CodeInvalidArgument, "blobs", "%d blobs for %d names", len(blobs), len(named))
	}
	for _, m := range blobs {
		at := slices.IndexFunc(named, func(x NamedBlob) bool {
			return bytes.Equal(x.Digest[:], m.GetDigest())
		})
		if at < 0 || m.GetKind() != raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT {
			return refuse(CodeInvalidArgument, "blobs", "%.32x is not a ciphertext of the task",
				m.GetDigest())
		}
		before := c.blobs[named[at].Digest]
		if err := c.commitBlob(m); err != nil {
			return err
		}
		after := c.blobs[named[at].Digest]
		defer func() { // all are taken back at the end, the last one first
			if err != nil {
				c.uncommit(before, after)
			}
		}()
	}
	c.resp.Existing = false
	return rest()
}

// uncommit rolls back a commit that changed a blob's record from before to after. before is nil for
// a new blob.
func (c *call) uncommit(before, after *Blob) {
	if before == nil {
		c.dropBlob(after)
		return
	}
	if before.revoked {
		c.own(after, -1)
	}
	c.blobs[before.Digest] = before
}
