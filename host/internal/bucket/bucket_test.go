package bucket_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/internal/bucket"
	"github.com/cerberus-host/cerberus/host/replica"
)

var _ replica.Cold = (*bucket.Bucket)(nil)

const (
	accessKey = "an-access-key"
	secretKey = "a-secret-that-nobody-may-see"
)

// server starts the S3 server that `make test-s3` builds, with the buckets "blobs" and
// "versions" in a temporary folder, and returns its address and the folder.
func server(t *testing.T) (address, folder string) {
	t.Helper()
	program, err := filepath.Abs("../../../bin/tools/versitygw")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(program); err != nil {
		t.Skip("there is no S3 server to test against: make test-s3 builds one")
	}
	folder = t.TempDir()
	versions := t.TempDir()
	for _, name := range []string{"blobs", "versions"} {
		if err := os.Mkdir(filepath.Join(folder, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address = free.Addr().String()
	if err := free.Close(); err != nil {
		t.Fatal(err)
	}
	log := &bytes.Buffer{}
	cmd := exec.Command(program, "--port", address, "--quiet", "posix", "--versioning-dir", versions,
		folder)
	cmd.Env = append(os.Environ(), "ROOT_ACCESS_KEY="+accessKey, "ROOT_SECRET_KEY="+secretKey)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("the server said: %s", log)
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for tick := time.Tick(20 * time.Millisecond); ; {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err == nil {
			return "http://" + address, folder
		}
		_ = conn
		select {
		case <-tick:
		case <-ctx.Done():
			t.Fatal(err)
		}
	}
}

func open(t *testing.T, cfg bucket.Config) *bucket.Bucket {
	t.Helper()
	b, err := bucket.New(cfg)
	if err == nil {
		err = b.Check(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func content(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(i>>13 ^ i)
	}
	return b
}

// TestBucket stores, reads, lists and deletes blobs on a real server, for two nodes that share a
// bucket.
func TestBucket(t *testing.T) {
	address, folder := server(t)
	t.Setenv("AWS_ACCESS_KEY_ID", accessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	ctx := t.Context()
	b := open(t, bucket.Config{Address: address + "/blobs/deep/down", Node: abi.Address{1}})
	other := open(t, bucket.Config{Address: address + "/blobs/deep/down", Node: abi.Address{2}})
	for _, size := range []int{1, 1 << 20, 40 << 20} {
		data := content(size)
		d := abi.SumDigest(data)
		if err := b.Put(ctx, d, bytes.NewReader(data), int64(size)); err != nil {
			t.Fatal(err)
		}
		for _, r := range [][2]int{{0, 1}, {0, size}, {size / 2, size - size/2}} {
			got, err := b.ReadBlob(ctx, d, int64(r[0]), r[1])
			if err != nil || !bytes.Equal(got, data[r[0]:r[0]+r[1]]) {
				t.Errorf("%d bytes from %d of %d: %v", r[1], r[0], size, err)
			}
		}
		if _, err := b.ReadBlob(ctx, d, int64(size), 1); !errors.Is(err, blob.ErrSize) {
			t.Errorf("a read beyond the end: %v", err)
		}
		if _, err := b.ReadBlob(ctx, d, int64(size)-1, 2); !errors.Is(err, blob.ErrSize) {
			t.Errorf("a read over the end: %v", err)
		}
		if _, err := other.ReadBlob(ctx, d, 0, 1); !errors.Is(err, blob.ErrUnknown) {
			t.Errorf("the other node's part: %v", err)
		}
		list, err := b.List(ctx)
		if err != nil || len(list) != 1 || list[d] != int64(size) {
			t.Errorf("%v, %v", list, err)
		}
		if list, err := other.List(ctx); err != nil || len(list) != 0 {
			t.Errorf("the other node's part: %v, %v", list, err)
		}
		for range 2 {
			if err := b.Delete(ctx, d); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := b.ReadBlob(ctx, d, 0, 1); !errors.Is(err, blob.ErrUnknown) {
			t.Errorf("a deleted blob: %v", err)
		}
	}
	if left := bytesBelow(t, folder); left != 0 {
		t.Errorf("%d bytes are left on the server", left)
	}
}

// TestInterruptedPut cuts an upload off: what the server got of it does not stay.
func TestInterruptedPut(t *testing.T) {
	address, folder := server(t)
	t.Setenv("AWS_ACCESS_KEY_ID", accessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	b := open(t, bucket.Config{Address: address + "/blobs", Node: abi.Address{1}})
	dying := open(t, bucket.Config{
		Address: address + "/blobs", Node: abi.Address{1}, Transport: lastWords{},
	})
	data := content(40 << 20)
	for _, clean := range []func() error{
		func() error { return b.Delete(t.Context(), abi.SumDigest(data)) },
		func() error { _, err := b.List(t.Context()); return err },
	} {
		ctx, cancel := context.WithCancel(t.Context())
		cut := &cutReader{content: bytes.NewReader(data), end: 36 << 20, cut: cancel}
		if err := dying.Put(ctx, abi.SumDigest(data), cut, int64(len(data))); err == nil {
			t.Fatal("an interrupted call succeeded")
		}
		if bytesBelow(t, folder) == 0 {
			t.Error("the server got nothing: there is nothing to clean")
		}
		if err := clean(); err != nil {
			t.Fatal(err)
		}
		if left := bytesBelow(t, folder); left != 0 {
			t.Errorf("%d bytes are left on the server", left)
		}
	}
}

// lastWords loses the request that would end an upload: the node is gone before it is sent.
type lastWords struct{}

func (lastWords) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodDelete {
		return nil, errors.New("the process has ended")
	}
	return http.DefaultTransport.RoundTrip(r)
}

// cutReader ends the caller's context when somebody reads beyond an end.
type cutReader struct {
	content io.ReaderAt
	end     int64
	cut     func()
}

func (r *cutReader) ReadAt(b []byte, offset int64) (int, error) {
	if offset >= r.end {
		r.cut()
		return 0, context.Canceled
	}
	return r.content.ReadAt(b, offset)
}

func bytesBelow(t *testing.T, folder string) (sum int64) {
	t.Helper()
	err := filepath.WalkDir(folder, func(_ string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			sum += info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

// keepVersions has the server keep what is deleted from the bucket "versions".
func keepVersions(t *testing.T, address string) {
	t.Helper()
	c, err := minio.New(strings.TrimPrefix(address, "http://"), &minio.Options{
		Creds: credentials.NewStaticV4(accessKey, secretKey, ""),
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.EnableVersioning(t.Context(), "versions"); err != nil {
		t.Fatal(err)
	}
}

// TestRefused asserts what is refused, and that no message has a secret in it.
func TestRefused(t *testing.T) {
	address, _ := server(t)
	write := func(name, text string) string {
		file := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	good := write("good", fmt.Sprintf("[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n",
		accessKey, secretKey))
	wrong := write("wrong", "[default]\naws_access_key_id = x\naws_secret_access_key = "+secretKey+"x\n")
	broken := write("broken", "[default\n"+secretKey)
	_ = open(t, bucket.Config{
		Address: address + "/blobs", CredentialsFile: good, Node: abi.Address{1},
	})
	keepVersions(t, address)
	for name, c := range map[string]struct {
		address, file string
		want          error
	}{
		"no bucket":       {address, good, bucket.ErrAddress},
		"another scheme":  {"ftp://x/blobs", good, bucket.ErrAddress},
		"a password":      {strings.Replace(address, "//", "//u:"+secretKey+"@", 1) + "/blobs", good, bucket.ErrAddress},
		"not an address":  {"http://u:" + secretKey + "\x7f@x/blobs", good, bucket.ErrAddress},
		"unknown bucket":  {address + "/other", good, bucket.ErrAddress},
		"no environment":  {address + "/blobs", "", bucket.ErrCredentials},
		"no file":         {address + "/blobs", "missing", bucket.ErrCredentials},
		"broken file":     {address + "/blobs", broken, bucket.ErrCredentials},
		"versions":        {address + "/versions", good, bucket.ErrVersioned},
		"wrong key":       {address + "/blobs", wrong, bucket.ErrBucket},
		"nobody is there": {"http://127.0.0.1:1/blobs", good, bucket.ErrBucket},
	} {
		t.Setenv("AWS_ACCESS_KEY_ID", "")
		t.Setenv("AWS_SECRET_ACCESS_KEY", "")
		b, err := bucket.New(bucket.Config{
			Address: c.address, CredentialsFile: c.file, Node: abi.Address{1},
		})
		if err == nil {
			_, err = b.List(t.Context())
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
		if err != nil && strings.Contains(err.Error(), secretKey) {
			t.Errorf("%s: the message has a secret: %v", name, err)
		}
	}
}
