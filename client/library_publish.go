package client

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/level"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// PublishLibrary uploads the library in a file of size bytes, as `cerberus library build` writes
// it, and makes it the newest version under its name. It skips blobs that the cluster already has,
// so an interrupted call can be retried. It needs the author role. A library with a sentence
// encoder needs cluster level 5; the cluster keeps the encoder as long as the library.
func (c *Client) PublishLibrary(
	ctx context.Context, file io.ReaderAt, size int64,
) (_ *cerberusv1.LibraryRecord, err error) {
	defer c.conn.Closing(ctx, &err)
	collection, err := library.OpenFile(file, size)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	h := collection.Header
	if has := conn.Status.GetLevel(); h.Encoder != "" && has < level.LibraryEncoders {
		return nil, fmt.Errorf("%w: this cluster has level %d, and a library with an encoder needs "+
			"level %d: upgrade all nodes and run `cerberus cluster upgrade`, or rebuild the library with "+
			"--encoder builtin", ErrRefused, has, level.LibraryEncoders)
	}
	var total, before int64
	for _, b := range h.Blobs() {
		total += b.Bytes
	}
	for i, b := range h.Blobs() {
		data, err := collection.Blob(i)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUsage, err)
		}
		progress := func(done, _ int64) { c.conn.Progress(ctx, "upload library")(before+done, total) }
		if _, err := c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_LIBRARY, b.Digest, data, nil,
			progress); err != nil {
			return nil, base.WrapRPC("upload the "+b.What+" of the library", err)
		}
		before += b.Bytes
	}
	text, digest := []byte(h.Text()), h.Digest()
	if _, err := c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_LIBRARY, digest, text, nil,
		nil); err != nil {
		return nil, base.WrapRPC("upload the header of the library", err)
	}
	return c.publishHeader(ctx, h, digest)
}

// publishHeader has a node check the uploaded blobs, which may take longer than a call.
func (c *Client) publishHeader(
	ctx context.Context, h *library.Header, digest abi.Digest,
) (*cerberusv1.LibraryRecord, error) {
	for {
		c.event(ctx, Event{Phase: "have the node check the library", Detail: h.Name})
		resp, err := c.conn.Libraries.PublishLibrary(ctx, &cerberusv1.PublishLibraryRequest{
			Name: h.Name, Serial: h.Serial, HeaderDigest: digest[:],
		})
		err = base.WrapRPC("publish library", err)
		var refused *RPCError
		if errors.As(err, &refused) && refused.Reason == "library_loading" &&
			ctxtime.Sleep(ctx, base.PollInterval) == nil {
			continue
		}
		return resp.GetLibrary(), err
	}
}
