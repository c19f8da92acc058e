package ckks

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

func TestPartPipe(t *testing.T) {
	const text = "abcdefghijklmnopqrstuvwxyz"
	pipe := newPartPipe(t.Context().Done(), 10)
	go func() {
		defer close(pipe.full)
		pipe.name, pipe.sizes = "x", []int64{10, 10, 6}
		for _, piece := range []string{text[:3], text[3:21], text[21:]} {
			if n, err := pipe.Write([]byte(piece)); n != len(piece) || err != nil {
				t.Errorf("wrote %d of %d bytes; %v", n, len(piece), err)
			}
		}
	}()

	var got []string
	buffers := make(map[*byte]bool)
	for part := range pipe.full {
		if part.Name != "x" || part.Digest != abi.SumDigest(part.Data) {
			t.Errorf("got the part %+v", part)
		}
		got = append(got, string(part.Data))
		buffers[&part.Data[0]] = true
		pipe.free <- part.Data
	}

	want := []string{text[:10], text[10:20], text[20:]}
	if !slices.Equal(got, want) || len(buffers) > partBuffers {
		t.Errorf("got %q in %d buffers, want %q", got, len(buffers), want)
	}
}

// The writer may be two parts ahead of the upload, and no more.
func TestPartPipeWaitsForBuffer(t *testing.T) {
	canceled := make(chan struct{})
	pipe := newPartPipe(canceled, 4)
	pipe.sizes = []int64{4, 4, 4}
	if _, err := pipe.Write(bytes.Repeat([]byte{1}, 8)); err != nil {
		t.Fatal(err)
	}

	close(canceled)
	if n, err := pipe.Write([]byte{1}); n != 0 || !errors.Is(err, context.Canceled) {
		t.Errorf("wrote %d bytes; %v", n, err)
	}
}
