package bucket

import "errors"

var (
	// ErrAddress is returned for an address that names no bucket.
	ErrAddress = errors.New("invalid bucket address")
	// ErrCredentials is returned by [New] when there are none.
	ErrCredentials = errors.New("no credentials for the bucket")
	// ErrVersioned is returned for a bucket that retains deleted objects.
	ErrVersioned = errors.New("the bucket retains versions of deleted objects")
	// ErrSoftDelete is returned for a store that retains deleted objects by default, and does not
	// report that through the S3 API.
	ErrSoftDelete = errors.New("by default, Google Cloud Storage retains deleted objects for 7 days")
	// ErrBucket is returned when a request to the store fails.
	ErrBucket = errors.New("bucket request failed")
)
