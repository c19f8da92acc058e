package transport

import (
	"bytes"
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/internal/errcodes"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// ChunkBytes is the most data of a blob that one call reads or writes.
const ChunkBytes = 1 << 20

// A Blob is data to upload. With Regions, the cluster never keeps it elsewhere.
type Blob struct {
	Kind    cerberusv1.BlobKind
	Digest  abi.Digest
	Data    []byte
	Regions []string
}

// Upload sends the chunks of a blob that a node lacks, and returns their size. A blob that the node
// already has costs one call. An interrupted upload is resumed a few times. progress may be nil.
func (c *Cluster) Upload(
	ctx context.Context, to cerberusv1connect.BlobServiceClient, blob Blob,
	progress func(done, total int64),
) (int64, error) {
	var sent int64
	pause := retry.FirstPause
	for attempt := 1; ; attempt++ {
		n, err := uploadMissing(ctx, to, blob, progress)
		sent += n
		if base.RefusedFor(err, errcodes.DiskFull, errcodes.BlobQuota) {
			c.RefusedBytes.Store(int64(len(blob.Data)))
		}

		// With a timeout, each call has already been repeated for that long.
		again := base.Broken(err) && c.Link.Timeout <= 0 || endedElsewhere(err)
		if !again || attempt == retry.AttemptsMax || ctxtime.Sleep(ctx, pause) != nil {
			return sent, err
		}

		pause *= 4
	}
}

// endedElsewhere reports whether the node lost the chunks that this client sent. Processes of one
// account that send the same blob share an upload. Nodes of earlier releases forget it when the
// first process commits it, and a third process may have reopened it empty. A retry finds the blob
// stored, or sends the missing chunks.
func endedElsewhere(err error) bool {
	return base.RefusedFor(err, "unknown_upload", "upload_incomplete")
}

// uploadMissing makes one attempt at an upload.
func uploadMissing(
	ctx context.Context, to cerberusv1connect.BlobServiceClient, blob Blob,
	progress func(done, total int64),
) (int64, error) {
	digest, data := blob.Digest, blob.Data
	start, err := to.StartUpload(ctx, &cerberusv1.StartUploadRequest{
		Digest: digest[:], Bytes: int64(len(data)), Kind: blob.Kind, Regions: blob.Regions,
	})
	if err != nil {
		return 0, fmt.Errorf("start upload of %s: %w", digest.Short(), err)
	}
	if start.GetComplete() {
		return 0, nil
	}

	size := int(start.GetChunkBytes())
	if size < 1 || size > ChunkBytes {
		return 0, fmt.Errorf("%w: the node asks for chunks of %d bytes", base.ErrVerification, size)
	}

	chunks := (len(data) + size - 1) / size
	var sent int64
	next := 0
	for _, r := range start.GetMissing() {
		if int(r.GetFirst()) < next || r.GetEnd() < r.GetFirst() || int(r.GetEnd()) > chunks {
			return sent, fmt.Errorf("%w: the node asks for chunks %d to %d of %d",
				base.ErrVerification, r.GetFirst(), r.GetEnd(), chunks)
		}

		next = int(r.GetEnd())
		for i := int(r.GetFirst()); i < int(r.GetEnd()); i++ {
			part := data[i*size : min((i+1)*size, len(data))]
			var d abi.Digest
			if !start.GetUnhashedChunks() {
				d = abi.SumDigest(part)
			}

			_, err := to.PutChunk(ctx, &cerberusv1.PutChunkRequest{
				UploadId: start.GetUploadId(), Index: int32(i), Data: part, Digest: d[:],
				Unhashed: start.GetUnhashedChunks(),
			})
			if err != nil {
				return sent, fmt.Errorf("upload chunk %d of %s: %w", i, digest.Short(), err)
			}

			sent += int64(len(part))
			if progress != nil {
				progress(int64(i*size+len(part)), int64(len(data))) // the node has all earlier chunks
			}
		}
	}

	done, err := to.CommitUpload(ctx, &cerberusv1.CommitUploadRequest{
		UploadId: start.GetUploadId(), Regions: blob.Regions,
	})
	if err != nil {
		return sent, fmt.Errorf("commit upload of %s: %w", digest.Short(), err)
	}
	if !bytes.Equal(done.GetDigest(), digest[:]) {
		return sent, fmt.Errorf("%w: the node committed a digest other than %s",
			base.ErrVerification, digest)
	}
	return sent, nil
}

// Download reads a blob of at most limit bytes, and checks its digest.
func Download(
	ctx context.Context, from cerberusv1connect.BlobServiceClient, digest abi.Digest, limit int64,
	progress func(done, total int64),
) ([]byte, error) {
	var data []byte
	first := int64(-1)
	for {
		part, err := from.ReadBlob(ctx, &cerberusv1.ReadBlobRequest{
			Digest: digest[:], Offset: int64(len(data)), Limit: ChunkBytes,
		})
		if err != nil {
			return nil, fmt.Errorf("download %s: %w", digest.Short(), err)
		}

		total := part.GetTotalBytes()
		if total < 0 || total > limit {
			return nil, fmt.Errorf("%w: blob %s claims %d bytes, more than %d", base.ErrVerification,
				digest.Short(), total, limit)
		}
		if first < 0 {
			first = total
		}

		if total != first {
			return nil, fmt.Errorf("%w: blob %s claims %d bytes, then %d", base.ErrVerification,
				digest.Short(), first, total)
		}
		if n := int64(len(part.GetData())); n > ChunkBytes || int64(len(data))+n > total {
			return nil, fmt.Errorf("%w: blob %s is longer than it claims", base.ErrVerification,
				digest.Short())
		}

		data = append(data, part.GetData()...)
		progress(int64(len(data)), total)
		if int64(len(data)) == total {
			break
		}
		if len(part.GetData()) == 0 {
			return nil, fmt.Errorf("%w: blob %s is truncated", base.ErrVerification, digest.Short())
		}
	}

	if err := CheckDigest(data, digest); err != nil {
		return nil, err
	}
	return data, nil
}

// CheckDigest rejects data from a node that does not match the digest.
func CheckDigest(data []byte, digest abi.Digest) error {
	if got := abi.SumDigest(data); !got.Equal(digest) {
		return fmt.Errorf("%w: the node sent %s for %s", base.ErrVerification, got, digest)
	}
	return nil
}
