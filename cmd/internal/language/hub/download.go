package hub

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
)

// partialSuffix ends the name of a file that is not verified yet.
const partialSuffix = ".partial"

// download puts a verified file into the cache, and tells progress how many of its bytes are there.
// Processes that download the same model take turns.
func (f *fetch) download(
	ctx context.Context, commit string, file file, progress func(int64),
) error {
	path := f.cache.path(commit, file.Path)
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	unlock, err := f.cache.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if file.verify(ctx, path) == nil {
		progress(file.Size)
		return nil
	}
	t := &transfer{
		client: f.client, size: file.Size, progress: progress,
		address: f.client.address(f.repository, "resolve", commit, file.Path),
	}
	partial := path + partialSuffix
	// The second round starts from nothing, in case the bytes of an earlier run were at fault.
	for range 2 {
		if err = t.complete(ctx, partial); err == nil {
			err = file.verify(ctx, partial)
		}
		if err == nil {
			err = os.Rename(partial, path)
		}
		if !errors.Is(err, errMismatch) && !errors.Is(err, errRange) {
			break
		}
		if err := os.Remove(partial); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if errors.Is(err, errMismatch) {
		err = fmt.Errorf("%w: %w; try again, and if that fails check HF_ENDPOINT and any proxy",
			ErrCorrupt, err)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", file.Path, err)
	}
	return nil
}

// A transfer copies one file from the hub.
type transfer struct {
	client   *client
	address  string
	size     int64
	progress func(int64)

	out    *os.File
	offset int64 // of the next byte to write
}

// complete fetches the bytes that the file at path lacks.
func (t *transfer) complete(ctx context.Context, path string) (err error) {
	if t.out, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.out.Close()) }()
	if t.offset, err = t.out.Seek(0, io.SeekEnd); err != nil {
		return err
	}
	if t.offset > t.size {
		return errMismatch
	}
	t.progress(t.offset)
	furthest := t.offset
	return t.client.retry(ctx, func() (progress bool, err error) {
		if t.offset < t.size {
			err = t.client.get(ctx, t.address, t.offset, t.receive)
		}
		progress, furthest = t.offset > furthest, max(furthest, t.offset)
		return progress, err
	})
}

// receive writes the body of a response to the file.
func (t *transfer) receive(header http.Header, body io.Reader) error {
	switch sent := header.Get("Content-Range"); {
	case sent == "": // The server sends the whole file.
		t.offset = 0
	case !strings.HasPrefix(sent, fmt.Sprintf("bytes %d-", t.offset)):
		return errRange
	}
	if _, err := io.Copy(t, body); err != nil {
		return err
	}
	if t.offset < t.size {
		return &transientError{cause: fmt.Errorf("it ends after %d of %d bytes", t.offset, t.size)}
	}
	return nil
}

// Write appends to the file, but never beyond its listed size.
func (t *transfer) Write(p []byte) (int, error) {
	if int64(len(p)) > t.size-t.offset {
		return 0, errMismatch
	}
	n, err := t.out.WriteAt(p, t.offset)
	t.offset += int64(n)
	t.progress(t.offset)
	return n, err
}
