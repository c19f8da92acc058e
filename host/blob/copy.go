package blob

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
)

// checkBytes is how much [Store.Check] reads at once.
const checkBytes = 1 << 18

// Fill stores one chunk of an upload, as [Store.PutChunk] does, for a caller that has no
// digest to compare it with: bytes that come from another node are checked as a whole. It
// returns the chunk's digest.
func (s *Store) Fill(id UploadID, owner abi.Address, index int, data []byte) (abi.Digest, error) {
	digest := abi.SumDigest(data)
	return digest, s.fill(id, owner, index, data, digest)
}

// PutUnhashed is like [Store.Fill], but records only a checksum of the chunk, which is much faster.
func (s *Store) PutUnhashed(id UploadID, owner abi.Address, index int, data []byte) error {
	return s.fill(id, owner, index, data, checksum(data))
}

// checksum returns the CRC-32C of a chunk in the place of its digest. It is never zero.
func checksum(data []byte) abi.Digest {
	sum := abi.Digest{'C', 'R', 'C', 'C'}
	binary.LittleEndian.PutUint32(sum[4:], crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
	return sum
}

func (s *Store) fill(id UploadID, owner abi.Address, index int, data []byte, sum abi.Digest) error {
	u, err := s.find(id, owner)
	if err != nil {
		return err
	}
	if err := u.checkChunk(index, data); err != nil {
		return err
	}
	return s.putChunk(u, index, data, sum)
}

// Drop ends an upload that will not be finished; an unknown one is no error.
func (s *Store) Drop(id UploadID, owner abi.Address) {
	u, err := s.find(id, owner)
	if err != nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.done {
		s.dropUpload(u)
	}
}

// Check reads a blob from the disk and compares it with its digest, regardless of earlier checks.
// pace is called with the number of bytes before each read and may wait; its error ends the check.
// It returns [ErrUnknown], or [ErrDamaged] and moves the blob aside.
func (s *Store) Check(ctx context.Context, d abi.Digest, pace func(bytes int) error) error {
	size, ok := s.Has(d)
	if !ok {
		return fmt.Errorf("%w: %s", ErrUnknown, d)
	}
	f, err := s.open(d)
	if err != nil {
		return err
	}
	if c, ok := f.(interface{ DropCache() }); ok {
		c.DropCache()
	}
	got, err := digestPaced(ctx, io.NewSectionReader(f, 0, size+1), pace)
	if err := errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("check blob: %w", err)
	}
	if _, still := s.Has(d); got != d && still {
		return s.quarantine(d)
	}
	return nil
}

func digestPaced(ctx context.Context, r io.Reader, pace func(int) error) (abi.Digest, error) {
	h := sha256.New()
	for {
		if err := errors.Join(ctx.Err(), pace(checkBytes)); err != nil {
			return abi.Digest{}, err
		}
		_, err := io.CopyN(h, r, checkBytes)
		if errors.Is(err, io.EOF) {
			return abi.Digest(h.Sum(nil)), nil
		}
		if err != nil {
			return abi.Digest{}, err
		}
	}
}

// DropRest deletes a blob's leftovers, but not the blob itself: a quarantined corrupt copy, and
// that owner's unfinished uploads.
func (s *Store) DropRest(d abi.Digest, owner abi.Address) error {
	s.mu.Lock()
	var open []UploadID
	for id, u := range s.uploads {
		if u.Digest == d && u.Owner == owner {
			open = append(open, id)
		}
	}
	s.mu.Unlock()
	for _, id := range open {
		s.Drop(id, owner)
	}
	err := s.fs.Remove(filepath.Join(s.damagedDir(), filepath.Base(s.path(d))))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("delete corrupt blob: %w", err)
	}
	return nil
}

// Fail stops the store after a failed fsync of another file on the same disk. It returns an error
// that wraps [ErrFailed].
func (s *Store) Fail(doing string, err error) error { return s.fail(doing, err) }

// Describe returns the description of an open or recently committed upload of that owner, or
// [ErrUpload].
func (s *Store) Describe(id UploadID, owner abi.Address) (Upload, error) {
	u, err := s.find(id, owner)
	if err != nil {
		return Upload{}, err
	}
	return u.Upload, nil
}
