package bucket

import (
	"bytes"
	"context"
	"io"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
)

// Files is a set of named files directly below the prefix of a bucket, such as backups. They hold
// no ciphertexts, so the bucket may keep deleted versions. It is safe for concurrent use.
type Files struct{ b *Bucket }

// NewFiles returns the files at cfg.Address without contacting the store; cfg.Node is ignored. It
// returns [ErrAddress] or [ErrCredentials].
func NewFiles(cfg Config) (*Files, error) {
	u, err := parseAddress(cfg.Address)
	if err != nil {
		return nil, err
	}
	b, err := locate(u, cfg)
	if err != nil {
		return nil, err
	}
	return &Files{b}, nil
}

func (f *Files) object(name string) string { return path.Join(f.b.prefix, name) }

// Put stores a file in a single request, so that an interruption leaves no parts behind.
func (f *Files) Put(ctx context.Context, name string, data []byte) error {
	_, err := f.b.core.Client.PutObject(ctx, f.b.name, f.object(name), bytes.NewReader(data),
		int64(len(data)), minio.PutObjectOptions{
			ContentType: "application/octet-stream", DisableMultipart: true,
			SendContentMd5: true, // buckets with object locks require it
		})
	if err != nil {
		return failed("put a file", err)
	}
	return nil
}

// Open returns the contents of a file.
func (f *Files) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	body, _, _, err := f.b.core.GetObject(ctx, f.b.name, f.object(name), minio.GetObjectOptions{})
	if err != nil {
		return nil, failed("read a file", err)
	}
	return body, nil
}

// List returns the names that start with prefix, which must not be empty.
func (f *Files) List(ctx context.Context, prefix string) ([]string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // it ends the library's goroutines
	var names []string
	start := f.object(prefix)
	for o := range f.b.core.Client.ListObjects(ctx, f.b.name, minio.ListObjectsOptions{
		Prefix: start,
	}) {
		if o.Err != nil {
			return nil, failed("list files", o.Err)
		}
		if rest, ok := strings.CutPrefix(o.Key, start); ok {
			names = append(names, prefix+rest)
		}
	}
	return names, ctx.Err()
}

// Delete removes a file.
func (f *Files) Delete(ctx context.Context, name string) error {
	err := f.b.core.RemoveObject(ctx, f.b.name, f.object(name), minio.RemoveObjectOptions{})
	if err != nil {
		return failed("delete a file", err)
	}
	return nil
}
