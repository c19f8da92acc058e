package bucket

import "errors"

var (
	// ErrAddress is returned for an address that names no bucket.
	ErrAddress = errors.New("invalid bucket address")
	// ErrCredentials is returned by [New] when there are none.
	ErrCredentials = errors.New("no credentials for the bucket")
	// ErrVersioned is returned for a bucket that keeps what is deleted.
	ErrVersioned = errors.New("the bucket retains versions of deleted objects")
	// ErrSoftDelete is returned for a store that keeps what is deleted unless it is told otherwise,
	// and does not say so to who asks as S3 does.
	ErrSoftDelete = errors.New("by default, Google Cloud Storage retains deleted objects for 7 days")
	// ErrBucket is returned when the store does not do what it was asked.
	ErrBucket = errors.New("bucket request failed")
)
