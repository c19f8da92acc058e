package bucket_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/internal/bucket"
)

// fake returns a part of a bucket whose store answers as it is told.
func fake(t *testing.T, answer http.HandlerFunc) *bucket.Bucket {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", accessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	s := httptest.NewServer(answer)
	t.Cleanup(s.Close)
	b, err := bucket.New(bucket.Config{
		Address: s.URL + "/blobs?region=here", Node: abi.Address{1},
	})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestVersionsAreAskedFor asserts that a bucket is refused that does not tell this node whether it
// keeps what is deleted.
func TestVersionsAreAskedFor(t *testing.T) {
	for status, want := range map[int]error{
		http.StatusForbidden: bucket.ErrBucket, http.StatusUnauthorized: bucket.ErrBucket,
		http.StatusNotImplemented: nil, http.StatusMethodNotAllowed: nil,
	} {
		b := fake(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("versioning") {
				w.WriteHeader(status)
			}
		})
		if err := b.Check(t.Context()); !errors.Is(err, want) {
			t.Errorf("asked for versions, answers %d: %v, want %v", status, err, want)
		}
	}
}

// TestShortObject asserts that an object that ends early is told from a store that fails.
func TestShortObject(t *testing.T) {
	b := fake(t, func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Unix(1, 0), strings.NewReader("half"))
	})
	if got, err := b.ReadBlob(t.Context(), abi.Digest{1}, 1, 3); string(got) != "alf" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
	for _, offset := range []int64{0, 3, 4, 100} {
		if _, err := b.ReadBlob(t.Context(), abi.Digest{1}, offset, 5); !errors.Is(err, blob.ErrSize) {
			t.Errorf("5 bytes of 4 from %d on: %v", offset, err)
		}
	}
	cut := fake(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "5")
		_, _ = io.WriteString(w, "half")
	})
	if _, err := cut.ReadBlob(t.Context(), abi.Digest{1}, 0, 5); !errors.Is(err, bucket.ErrBucket) ||
		errors.Is(err, blob.ErrSize) {
		t.Errorf("an answer that is cut off: %v", err)
	}
}

// TestBusyStore asserts that a blob arrives whole at a store that refuses a request now and then,
// sent at once or in parts.
func TestBusyStore(t *testing.T) {
	for _, size := range []int{1, 17 << 20} {
		var refused, arrived int
		b := fake(t, func(w http.ResponseWriter, r *http.Request) {
			n, _ := io.Copy(io.Discard, r.Body)
			switch {
			case refused < 2:
				refused++
				w.WriteHeader(http.StatusServiceUnavailable)
				_, _ = io.WriteString(w, "<Error><Code>SlowDown</Code></Error>")
			case r.Method == http.MethodPut:
				refused = 0
				// The body has signatures between its bytes.
				payload, _ := strconv.Atoi(r.Header.Get("X-Amz-Decoded-Content-Length"))
				if n == r.ContentLength {
					arrived += payload
				}
				w.Header().Set("ETag", `"part"`)
			case r.URL.Query().Has("uploads"):
				_, _ = io.WriteString(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId>"+
					"</InitiateMultipartUploadResult>")
			default:
				_, _ = io.WriteString(w, "<CompleteMultipartUploadResult "+
					`xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Bucket>blobs</Bucket>`+
					"</CompleteMultipartUploadResult>")
			}
		})
		err := b.Put(t.Context(), abi.Digest{1}, bytes.NewReader(content(size)), int64(size))
		if err != nil || arrived != size {
			t.Errorf("%d of %d bytes arrived: %v", arrived, size, err)
		}
	}
}

// TestSoftDelete: a store that may keep what is deleted, and cannot be asked, is refused until the
// operator has seen to it. No request is made.
func TestSoftDelete(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", accessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	for address, want := range map[string]error{
		"https://storage.googleapis.com/blobs":                      bucket.ErrSoftDelete,
		"https://Storage.europe-west3.rep.GoogleAPIs.com/blobs":     bucket.ErrSoftDelete,
		"https://storage.googleapis.com/blobs?soft-delete=on":       bucket.ErrSoftDelete,
		"https://storage.googleapis.com/blobs/deep?soft-delete=off": nil,
		"https://storage.example/googleapis.com":                    nil,
	} {
		_, err := bucket.New(bucket.Config{Address: address, Node: abi.Address{1}})
		if !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", address, err, want)
		}
	}
}
