// Package compressed reads tables that are compressed with gzip, Zstandard or bzip2.
package compressed

import (
	"bytes"
	"cmp"
	"compress/bzip2"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
)

const (
	// Any beginning of a file may inflate to inflationMax times its size, and inflationBytes more.
	inflationMax, inflationBytes = 250, 64 << 20
	// windowBytesMax bounds the history of Zstandard, as the zstd command does by default.
	windowBytesMax = 128 << 20
)

// A Format returns a reader of the content of a compressed file.
type Format func(io.Reader) (io.ReadCloser, error)

// Detect returns the format of a file that begins with head, or nil if it is not compressed.
func Detect(head []byte) Format {
	has := func(at int, magic string) bool {
		return len(head) > at && bytes.HasPrefix(head[at:], []byte(magic))
	}
	switch {
	case has(0, "\x1f\x8b"):
		return func(r io.Reader) (io.ReadCloser, error) { return gzip.NewReader(r) }
	case has(0, "\x28\xb5\x2f\xfd"), has(1, "\x2a\x4d\x18"): // pzstd begins with a skippable frame.
		return openZstd
	case has(0, "BZh") && (has(4, "1AY&SY") || has(4, "\x17rE8P\x90")): // a block, or the end
		return func(r io.Reader) (io.ReadCloser, error) { return io.NopCloser(bzip2.NewReader(r)), nil }
	}
	return nil
}

func openZstd(r io.Reader) (io.ReadCloser, error) {
	d, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1),
		zstd.WithDecoderMaxMemory(windowBytesMax))
	if err != nil {
		return nil, err
	}
	return d.IOReadCloser(), nil
}

// TrimExtension returns a file's name without the extension of a compression format.
func TrimExtension(name string) string {
	ext := filepath.Ext(name)
	if slices.Contains([]string{".gz", ".gzip", ".zst", ".zstd", ".bz2"}, strings.ToLower(ext)) {
		return strings.TrimSuffix(name, ext)
	}
	return name
}

// Verify decompresses a file, and returns the size of its content. Checksums follow the data that
// they cover, so no row can be trusted before Verify has succeeded.
func (f Format) Verify(ctx context.Context, file io.ReadSeeker) (size int64, _ error) {
	content, err := f(file)
	if err == nil {
		defer func() { _ = content.Close() }()
	}
	for buffer := make([]byte, 1<<16); err == nil && ctx.Err() == nil; {
		var n int
		n, err = content.Read(buffer)
		consumed, failed := file.Seek(0, io.SeekCurrent)
		if size += int64(n); size > inflationMax*consumed+inflationBytes {
			return 0, cmp.Or(failed, fmt.Errorf("the file inflates more than %d times: if that is "+
				"expected, decompress it first", inflationMax))
		}
	}
	switch {
	case err == nil || errors.Is(err, io.EOF):
		return size, ctx.Err()
	case errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return 0, fmt.Errorf("the file needs a window of more than %d MiB: compress it without --long",
			windowBytesMax>>20)
	}
	return 0, fmt.Errorf("the compressed file is truncated or corrupt, or has other bytes after "+
		"its end (%w): copy or compress it again", err)
}
