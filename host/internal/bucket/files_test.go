package bucket_test

import (
	"io"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/host/internal/bucket"
)

func TestFiles(t *testing.T) {
	address, _ := server(t)
	t.Setenv("AWS_ACCESS_KEY_ID", accessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	for _, place := range []string{"/blobs", "/blobs/some/prefix"} {
		files, err := bucket.NewFiles(bucket.Config{Address: address + place})
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"a-1", "a-2", "b-1"} {
			if err := files.Put(t.Context(), name, []byte(place+name)); err != nil {
				t.Fatal(err)
			}
		}
		if err := files.Delete(t.Context(), "a-1"); err != nil {
			t.Fatal(err)
		}
		if names, err := files.List(t.Context(), "a-"); !slices.Equal(names, []string{"a-2"}) {
			t.Errorf("%s lists %q, %v", place, names, err)
		}
		r, err := files.Open(t.Context(), "a-2")
		if err != nil {
			t.Fatal(err)
		}
		if data, err := io.ReadAll(r); string(data) != place+"a-2" {
			t.Errorf("%s has %q, %v", place, data, err)
		}
		r.Close()
	}
}
