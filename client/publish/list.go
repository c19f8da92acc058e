package publish

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// PublishList uploads the list in a file of size bytes, as `cerberus seal build` writes it, and
// seals its secret key to the members. It needs the author role and cluster level 5. The store
// keeps key and quotas for [Client.SetSeal]. The result names the members that have not confirmed
// the seal. An older edition than the published one is refused, and so is the name of a sealed
// Brain.
func (c *Client) PublishList(
	ctx context.Context, file io.ReaderAt, size int64, key []byte, terms SealTerms,
) (_ *SealStatus, err error) {
	defer c.conn.Closing(ctx, &err)
	edition, err := list.OpenFile(file, size)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	h := edition.Header
	if k, err := list.ParseSecretKey(key); err != nil || k.Public() != h.PublicKey {
		return nil, fmt.Errorf("%w: the list %s was built with another key", client.ErrUsage, h.Name)
	}
	d, err := c.draftSeal(ctx, cmp.Or(terms.Name, h.Name))
	if err != nil {
		return nil, err
	}
	if now := c.sealedHeader(ctx, d.current); now != nil && now.PublicKey == h.PublicKey &&
		h.Edition < now.Edition {
		return nil, fmt.Errorf("%w: the file has edition %d, but %s already serves edition %d: publish "+
			"the newest file, or run `cerberus seal build` again to go back to the earlier entries",
			client.ErrUsage, h.Edition, d.record.Name, now.Edition)
	}
	subject := sealSubject{Kind: seal.List, Digest: h.Digest()}
	for _, b := range h.Blobs() {
		subject.Parts = append(subject.Parts, b.Digest)
	}
	return d.publish(ctx, subject, key, terms, func() error { return c.uploadList(ctx, edition) })
}

// sealedHeader returns the header of a list's record. It returns nil for any other record, and if
// the header cannot be read, as after the loss of its blob.
func (c *Client) sealedHeader(ctx context.Context, s *seal.Signed) *list.Header {
	if s == nil || s.Kind != seal.List {
		return nil
	}
	text, err := c.conn.Download(ctx, s.Subject, list.HeaderBytesMax)
	if err != nil {
		return nil
	}
	h, err := list.ParseHeader(string(text))
	if err != nil {
		return nil
	}
	return h
}

func (c *Client) uploadList(ctx context.Context, edition *list.File) error {
	const kind = cerberusv1.BlobKind_BLOB_KIND_LIBRARY
	h := edition.Header
	var total, before int64
	for _, b := range h.Blobs() {
		total += b.Bytes
	}
	for i, b := range h.Blobs() {
		data, err := edition.Blob(i)
		if err != nil {
			return fmt.Errorf("%w: %w", client.ErrUsage, err)
		}
		progress := func(done, _ int64) { c.conn.Progress(ctx, "upload list")(before+done, total) }
		if _, err := c.conn.Upload(ctx, kind, b.Digest, data, nil, progress); err != nil {
			return base.WrapRPC("upload the "+b.What+" of the list", err)
		}
		before += b.Bytes
	}
	_, err := c.conn.Upload(ctx, kind, h.Digest(), []byte(h.Text()), nil, nil)
	return base.WrapRPC("upload the header of the list", err)
}
