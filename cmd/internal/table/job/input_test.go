package job

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"
)

func hashBytes(t *testing.T, content *[]byte) *Input {
	t.Helper()
	in, err := HashInput(t.Context(), func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(*content)), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return in
}

func TestInputYieldsOnlyHashedContent(t *testing.T) {
	for _, size := range []int{1, chunkBytes, chunkBytes + 7} {
		hashed := bytes.Repeat([]byte("x"), size)
		for change, changed := range map[string][]byte{
			"none":      hashed,
			"altered":   slices.Concat(hashed[:size-1], []byte("y")),
			"truncated": hashed[:size-1],
			"extended":  slices.Concat(hashed, []byte("x")),
		} {
			content := hashed
			in := hashBytes(t, &content)
			content = changed

			reader, err := in.Open()
			if err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(reader)
			same := hashBytes(t, &content).Digest() == in.Digest()

			ok := errors.Is(err, ErrChanged) && bytes.HasPrefix(hashed, got) && !same
			if change == "none" {
				ok = err == nil && bytes.Equal(got, hashed) && same
			}
			if !ok {
				t.Errorf("%d bytes, %s: read %d bytes, %v; same digest: %t", size, change, len(got), err,
					same)
			}
		}
	}
}
