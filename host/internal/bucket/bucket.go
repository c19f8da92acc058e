package bucket

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
)

const (
	// partBytes is how much of a large blob one request sends.
	partBytes = 16 << 20
	// triesMax is how often a request is made before its error counts.
	triesMax = 4
)

// Config locates a bucket. Address and Node are required.
type Config struct {
	// Address is http[s]://HOST[:PORT]/BUCKET[/PREFIX], with ?region=NAME for stores that have
	// regions of their own, and with ?soft-delete=off at Google, see [ErrSoftDelete].
	Address string
	// CredentialsFile is a file in the form of the AWS tools, of which the profile "default"
	// counts, or that of AWS_PROFILE. Without one AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
	// are read from the environment.
	CredentialsFile string
	// Node is whose blobs these are.
	Node abi.Address
	// Transport makes the requests; nil means the library's own.
	Transport http.RoundTripper
}

// Bucket is a node's part of a bucket. It is safe for concurrent use.
type Bucket struct {
	core   minio.Core
	name   string
	prefix string
}

// New returns a node's part of a bucket without asking the store for anything. It returns
// [ErrAddress], [ErrSoftDelete] or [ErrCredentials].
func New(cfg Config) (*Bucket, error) {
	u, err := parseAddress(cfg.Address)
	if err != nil {
		return nil, err
	}
	if google(u.Hostname()) && u.Query().Get("soft-delete") != "off" {
		name, _ := splitPath(u)
		return nil, fmt.Errorf("%w: run `gcloud storage buckets update gs://%s --clear-soft-delete`, "+
			"then add ?soft-delete=off to the address", ErrSoftDelete, name)
	}
	b, err := locate(u, cfg)
	if err != nil {
		return nil, err
	}
	b.prefix = path.Join(b.prefix, cfg.Node.String()) + "/"
	return b, nil
}

func parseAddress(address string) (*url.URL, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, fmt.Errorf("%w: it cannot be parsed", ErrAddress) // it may hold a password
	}
	name, _ := splitPath(u)
	if (u.Scheme != "https" && u.Scheme != "http") || u.Host == "" || name == "" || u.User != nil {
		return nil, fmt.Errorf("%w: want https://HOST/BUCKET, without user name or password", ErrAddress)
	}
	return u, nil
}

func splitPath(u *url.URL) (bucket, prefix string) {
	bucket, prefix, _ = strings.Cut(strings.Trim(u.Path, "/"), "/")
	return bucket, prefix
}

// locate returns the bucket at a valid address, with the address's own prefix.
func locate(u *url.URL, cfg Config) (*Bucket, error) {
	creds := credentials.NewEnvAWS()
	if cfg.CredentialsFile != "" {
		creds = credentials.NewFileAWSCredentials(cfg.CredentialsFile, "")
	}
	if v, err := creds.GetWithContext(nil); err != nil || v.AccessKeyID == "" ||
		v.SecretAccessKey == "" {
		// The library's error may quote the file.
		return nil, fmt.Errorf("%w: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a "+
			"readable credentials file", ErrCredentials)
	}
	core, err := minio.NewCore(u.Host, &minio.Options{
		Creds: creds, Secure: u.Scheme == "https", Region: u.Query().Get("region"),
		Transport: cfg.Transport, MaxRetries: triesMax,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAddress, err)
	}
	name, prefix := splitPath(u)
	return &Bucket{core: *core, name: name, prefix: prefix}, nil
}

// google reports whether a host is of Google Cloud Storage.
func google(host string) bool {
	return strings.HasSuffix("."+strings.ToLower(host), ".googleapis.com")
}

// Check verifies that the bucket exists and does not retain deleted objects. It returns
// [ErrAddress] or [ErrVersioned] if it can never be used, and [ErrBucket] if it does not answer as
// it should. A store that does not support versioning counts as unversioned.
func (b *Bucket) Check(ctx context.Context) error {
	ok, err := b.core.BucketExists(ctx, b.name)
	if err != nil {
		return failed(fmt.Sprintf("look up the bucket %q", b.name), err)
	}
	if !ok {
		return fmt.Errorf("%w: bucket %q does not exist", ErrAddress, b.name)
	}
	v, err := b.core.GetBucketVersioning(ctx, b.name)
	if err != nil && !unheardOf(err) {
		return failed("get the versioning status", err)
	}
	if err == nil && v.Status != "" {
		return fmt.Errorf("%w: use a bucket that never had versioning enabled", ErrVersioned)
	}
	return nil
}

// unheardOf reports whether a store does not know what it was asked. One that is busy, or does not
// tell this node, is none.
func unheardOf(err error) bool {
	switch minio.ToErrorResponse(err).StatusCode {
	case http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed,
		http.StatusNotImplemented:
		return true
	}
	return false
}

func failed(doing string, err error) error {
	if minio.ToErrorResponse(err).StatusCode == http.StatusForbidden {
		err = fmt.Errorf("the credentials are invalid or lack the permission: %w", err)
	}
	return fmt.Errorf("%w: %s: %w", ErrBucket, doing, err)
}

func (b *Bucket) object(d abi.Digest) string { return b.prefix + hex.EncodeToString(d[:]) }

// Put stores a blob of that size. It returns when the store has acknowledged the whole. Requests
// that a busy store refuses are retried.
func (b *Bucket) Put(ctx context.Context, d abi.Digest, content io.ReaderAt, bytes int64) error {
	// The library repeats a request only if it can seek in the body, and closes one that it can.
	body := io.NewSectionReader(content, 0, bytes)
	info, err := b.core.Client.PutObject(ctx, b.name, b.object(d), body, bytes,
		minio.PutObjectOptions{
			ContentType: "application/octet-stream", PartSize: partBytes, NumThreads: 1,
		})
	if err != nil {
		return failed("put a blob", err)
	}
	if info.Size != bytes {
		return fmt.Errorf("%w: it stored %d of %d bytes", ErrBucket, info.Size, bytes)
	}
	return nil
}

// ReadBlob reads exactly limit bytes, at least 1, from offset on. It returns [blob.ErrUnknown] if
// the blob is not there, and [blob.ErrSize] if it ends before.
func (b *Bucket) ReadBlob(
	ctx context.Context, d abi.Digest, offset int64, limit int,
) ([]byte, error) {
	var opts minio.GetObjectOptions
	if err := opts.SetRange(offset, offset+int64(limit)-1); err != nil {
		return nil, failed("read a blob", err)
	}
	body, info, _, err := b.core.GetObject(ctx, b.name, b.object(d), opts)
	switch answer := minio.ToErrorResponse(err); {
	case answer.Code == minio.NoSuchKey:
		return nil, fmt.Errorf("%w: %s is not in the bucket", blob.ErrUnknown, d)
	case answer.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return nil, fmt.Errorf("%w: %s ends before byte %d in the bucket", blob.ErrSize, d, offset)
	}
	if err != nil {
		return nil, failed("read a blob", err)
	}
	data := make([]byte, limit)
	_, err = io.ReadFull(body, data)
	_ = body.Close() // what matters was read
	if err != nil && info.Size >= 0 && info.Size < int64(limit) {
		return nil, fmt.Errorf("%w: %s ends after byte %d in the bucket", blob.ErrSize, d,
			offset+info.Size)
	}
	if err != nil {
		return nil, failed("read a blob", err)
	}
	return data, nil
}

// Delete removes a blob, and any parts that an interrupted [Bucket.Put] left of it.
func (b *Bucket) Delete(ctx context.Context, d abi.Digest) error {
	err := b.core.RemoveObject(ctx, b.name, b.object(d), minio.RemoveObjectOptions{})
	if err != nil && minio.ToErrorResponse(err).Code != minio.NoSuchKey {
		return failed("delete a blob", err)
	}
	if err := b.core.RemoveIncompleteUpload(ctx, b.name, b.object(d)); err != nil {
		return failed("delete part of a blob", err)
	}
	return nil
}

// List returns the sizes of all blobs that are there, after [Bucket.Check]. It deletes the parts
// left by interrupted calls of [Bucket.Put], so it must not be called while one is under way.
func (b *Bucket) List(ctx context.Context) (map[abi.Digest]int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // it ends the library's goroutines
	if err := b.Check(ctx); err != nil {
		return nil, err
	}
	for part := range b.core.ListIncompleteUploads(ctx, b.name, b.prefix, true) {
		if part.Err != nil {
			return nil, failed("list parts of blobs", part.Err)
		}
		if err := b.core.RemoveIncompleteUpload(ctx, b.name, part.Key); err != nil {
			return nil, failed("delete part of a blob", err)
		}
	}
	blobs := make(map[abi.Digest]int64)
	for o := range b.core.Client.ListObjects(ctx, b.name, minio.ListObjectsOptions{
		Prefix: b.prefix, Recursive: true,
	}) {
		if o.Err != nil {
			return nil, failed("list blobs", o.Err)
		}
		raw, err := hex.DecodeString(strings.TrimPrefix(o.Key, b.prefix))
		if err == nil && len(raw) == abi.DigestBytes && b.object(abi.Digest(raw)) == o.Key {
			blobs[abi.Digest(raw)] = o.Size
		}
	}
	return blobs, ctx.Err()
}
