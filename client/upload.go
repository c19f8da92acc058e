package client

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/phases"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// enclosedLevel is the lowest cluster level at which a submission may include its inputs, and
// enclosedBytesMax bounds their total size.
const enclosedLevel, enclosedBytesMax = 4, 704 << 10

// encloses reports whether inputs go with their submission, which saves three calls for each.
func (b *Brain) encloses(inputs []ckks.Input) bool {
	total := 0
	for _, in := range inputs {
		total += len(in.Data)
	}
	return b.sealed == nil && b.level >= enclosedLevel && total <= enclosedBytesMax
}

// uploadAll uploads the key set and the inputs, unless the node has them. It skips inputs that the
// submission includes; call enclosed once the node has accepted that.
func (b *Brain) uploadAll(
	ctx context.Context, to cerberusv1connect.BlobServiceClient, k *keyring.Keys, inputs []ckks.Input,
	sent *Bytes,
) (enclosed func(), err error) {
	all, done := int64(len(k.Set)), int64(0)
	for _, in := range inputs {
		all += int64(len(in.Data))
	}
	whole := b.client.conn.Progress(ctx, "upload")
	whole(done, all)
	send := func(
		kind cerberusv1.BlobKind, phase string, digest abi.Digest, data []byte,
	) (int64, error) {
		part := b.client.conn.Progress(ctx, phase)
		blob := transport.Blob{Kind: kind, Digest: digest, Data: data, Regions: b.regions}
		n, err := b.client.conn.Transport.Upload(ctx, to, blob, func(now, size int64) {
			whole(done+now, all)
			part(now, size)
		})
		if err != nil {
			return n, base.WrapRPC(phase, err)
		}
		done += int64(len(data))
		whole(done, all)
		return n, nil
	}
	if k.Set != nil {
		sent.Keys, err = send(cerberusv1.BlobKind_BLOB_KIND_KEY_SET, phases.UploadKeys, k.Digest, k.Set)
		if err != nil {
			return nil, err
		}
	}
	if b.encloses(inputs) {
		return func() {
			for _, in := range inputs {
				n := int64(len(in.Data))
				sent.Upload += n
				b.client.conn.Progress(ctx, phases.UploadInputPrefix+in.Name)(n, n)
			}
			whole(all, all)
		}, nil
	}
	for _, in := range inputs {
		phase := phases.UploadInputPrefix + in.Name
		n, err := send(cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT, phase, in.Digest, in.Data)
		if err != nil {
			return nil, err
		}
		sent.Upload += n
	}
	return func() {}, nil
}
