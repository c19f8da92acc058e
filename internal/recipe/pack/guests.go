package pack

import (
	"bytes"
	"compress/gzip"
	"embed"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// ErrGuest is returned for a guest that is not in this program.
var ErrGuest = errors.New("this binary does not include the guest")

const (
	folder = "guests"
	// listFile has a line for each guest, with the release or the day that first had it; the last is
	// what the sources make, and has neither until users may have it.
	listFile = "list.txt"
	// current is the guest of release 0.8.0. It needs cluster level 8.
	current = "1c2c9862e832"
)

//go:embed guests
var files embed.FS

// Guests returns the digests of all guests, the newest last.
func Guests() []abi.Digest {
	list, err := files.ReadFile(path.Join(folder, listFile))
	if err != nil {
		return nil
	}
	var out []abi.Digest
	for line := range strings.Lines(string(list)) {
		word, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		if d, err := abi.ParseDigest(word); err == nil {
			out = append(out, d)
		}
	}
	return out
}

// Current returns the guest for new modules. It is the newest one that clients of the previous
// release recognise: with an unknown guest, they would not know that a module follows its recipe.
func Current() abi.Digest {
	all := Guests()
	return all[slices.IndexFunc(all, func(d abi.Digest) bool { return d.Short() == current })]
}

// Guest returns the code of a guest; a zero digest means the newest.
func Guest(d abi.Digest) (code []byte, digest abi.Digest, err error) {
	all := Guests()
	if d.IsZero() && len(all) > 0 {
		d = all[len(all)-1]
	}
	packed, err := files.ReadFile(fileOf(d))
	if err != nil {
		return nil, d, fmt.Errorf("%w %s", ErrGuest, d)
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err == nil {
		code, err = io.ReadAll(r)
	}
	if err != nil {
		return nil, d, fmt.Errorf("unpack guest %s: %w", d, err)
	}
	return code, d, nil
}

// fileOf returns the name of a guest's file.
func fileOf(d abi.Digest) string { return path.Join(folder, d.Short()+".wasm.gz") }
