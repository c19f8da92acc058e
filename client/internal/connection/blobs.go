package connection

import (
	"context"
	"fmt"
	"io/fs"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Upload sends a blob to the cluster, and returns the number of bytes that it sent.
func (c *Conn) Upload(
	ctx context.Context, kind cerberusv1.BlobKind, digest abi.Digest, data []byte,
	regions []string, progress func(done, total int64),
) (int64, error) {
	blob := transport.Blob{Kind: kind, Digest: digest, Data: data, Regions: regions}
	return c.Transport.Upload(ctx, c.Blobs, blob, progress)
}

// Download reads a blob of at most limit bytes and checks its digest.
func (c *Conn) Download(ctx context.Context, digest abi.Digest, limit int64) ([]byte, error) {
	return transport.Download(ctx, c.Blobs, digest, limit, func(int64, int64) {})
}

// Cached returns a blob from the store's cache, or downloads and caches it. The digest is
// checked either way.
func (c *Conn) Cached(ctx context.Context, d abi.Digest, limit int64) ([]byte, error) {
	name := CacheName(d)
	if data, err := c.Store.Read(name); err == nil && abi.SumDigest(data).Equal(d) {
		return data, nil
	}
	data, err := c.Download(ctx, d, limit)
	if err != nil {
		return nil, base.WrapRPC("download "+d.Short(), err)
	}
	return data, c.Store.Write(name, data)
}

// CacheName returns the name of a cached blob in the store.
func CacheName(d abi.Digest) string { return "cache/blobs/" + base.HexName(d) }

// Held finds a blob in the client's own store.
func (c *Conn) Held(d abi.Digest, limit int64) ([]byte, error) {
	data, err := c.Store.Read(CacheName(d))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit || !abi.SumDigest(data).Equal(d) {
		return nil, fmt.Errorf("%s in the cache is corrupt: %w", d.Short(), fs.ErrNotExist)
	}
	return data, nil
}
