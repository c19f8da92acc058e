package client

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
)

const (
	// packBundle is the name of a pack's first entry, the bundle; all others are named by
	// their digests in hex.
	packBundle = "bundle"
	// PackBytesMax bounds a pack.
	PackBytesMax = 2 << 30
	// packEntriesMax bounds the entries of a pack: a bundle, module, model, key set, setup
	// and a task's inputs.
	packEntriesMax = 32
	// tarMagicAt is the offset of the magic number in a tar archive. A header takes one block, a file
	// is padded to whole blocks, and two empty blocks end the archive.
	tarMagicAt  = 257
	tarBlock    = 512
	tarEndBytes = 2 * tarBlock
)

// Pack is an attestation's bundle together with any of its module, model, key set, inputs and
// setup. Nothing in it is trusted: blobs are found by the digests that the bundle's statement
// names, the setup by a digest that the reader pinned before.
type Pack struct {
	// Bundle is the encoded bundle.
	Bundle []byte

	blobs map[abi.Digest][]byte
}

// Source returns a [Source] for the blobs in the pack.
func (p *Pack) Source() Source {
	return func(d abi.Digest, limit int64) ([]byte, error) {
		data, ok := p.blobs[d]
		if !ok || int64(len(data)) > limit {
			return nil, fmt.Errorf("look for %s in the pack: %w", d.Short(), fs.ErrNotExist)
		}
		return data, nil
	}
}

// Len returns the number of blobs in the pack, excluding the bundle.
func (p *Pack) Len() int { return len(p.blobs) }

// Encode returns the file that [ParsePack] reads: the bundle alone, or, with blobs, a tar
// archive with fixed metadata, so that the same pack is the same file everywhere.
func (p *Pack) Encode() ([]byte, error) {
	if len(p.blobs) == 0 {
		return p.Bundle, nil
	}
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	put := func(name string, data []byte) error {
		err := w.WriteHeader(&tar.Header{
			Typeflag: tar.TypeReg, Name: name, Mode: 0o644, Size: int64(len(data)),
			ModTime: time.Unix(0, 0), Format: tar.FormatUSTAR,
		})
		if err == nil {
			_, err = w.Write(data)
		}
		return err
	}
	if err := put(packBundle, p.Bundle); err != nil {
		return nil, fmt.Errorf("write pack: %w", err)
	}
	for _, d := range sortedDigests(p.blobs) {
		if err := put(base.HexName(d), p.blobs[d]); err != nil {
			return nil, fmt.Errorf("write pack: %w", err)
		}
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("write pack: %w", err)
	}
	return buf.Bytes(), nil
}

// ParsePack parses the output of [Pack.Encode]. It checks each blob against the digest that names
// it, but does not inspect the bundle. Errors wrap [ErrVerification].
func ParsePack(data []byte) (*Pack, error) {
	if len(data) > PackBytesMax {
		return nil, fmt.Errorf("%w: the file has %d bytes, more than %d", ErrVerification, len(data),
			PackBytesMax)
	}
	p := &Pack{blobs: make(map[abi.Digest][]byte)}
	if len(data) < tarMagicAt+5 || string(data[tarMagicAt:tarMagicAt+5]) != "ustar" {
		p.Bundle = data
		return p, nil
	}
	if err := p.readAll(data); err != nil {
		return nil, fmt.Errorf("%w: invalid or truncated pack: %w", ErrVerification, err)
	}
	return p, nil
}

// readAll reads an archive, and rejects trailing data.
func (p *Pack) readAll(data []byte) error {
	r := tar.NewReader(bytes.NewReader(data))
	end := tarEndBytes
	for n := 0; ; n++ {
		head, err := r.Next()
		switch {
		case errors.Is(err, io.EOF) && n > 0 && end == len(data):
			return nil
		case errors.Is(err, io.EOF):
			return io.ErrUnexpectedEOF
		case err != nil:
			return err
		case n == packEntriesMax:
			return fmt.Errorf("more than %d entries", packEntriesMax)
		}
		if err := p.read(r, head, n == 0); err != nil {
			return err
		}
		end += tarBlock + int(head.Size+tarBlock-1)/tarBlock*tarBlock
	}
}

// read adds one entry. The first is the bundle.
func (p *Pack) read(r io.Reader, head *tar.Header, first bool) error {
	if head.Typeflag != tar.TypeReg || first != (head.Name == packBundle) {
		return fmt.Errorf("unexpected entry %.80q", head.Name)
	}
	data, err := io.ReadAll(r) // no more than the archive holds
	if err != nil {
		return err
	}
	if first {
		p.Bundle = data
		return nil
	}
	d := abi.SumDigest(data)
	if _, twice := p.blobs[d]; twice || head.Name != base.HexName(d) {
		return fmt.Errorf("entry %.80q does not match its name, or is a duplicate", head.Name)
	}
	p.blobs[d] = data
	return nil
}

func sortedDigests(blobs map[abi.Digest][]byte) []abi.Digest {
	return slices.SortedFunc(maps.Keys(blobs), func(a, b abi.Digest) int {
		return bytes.Compare(a[:], b[:])
	})
}
