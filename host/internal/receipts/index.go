package receipts

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// The index has a Bloom filter for each sealed page: a file whose name is the digest of the page's
// names, so that it goes with them.
const (
	// filterBits is about 16 for each receipt of a page with a few thousand people: one page in a
	// thousand is read in vain.
	filterBits = 1 << 19
	// probes is how many bits a key has.
	probes = 4
)

// key is something that pages are searched for.
type key [8 * probes]byte

func labelled(kind string, value []byte) key {
	d := abi.LabelledDigest("cerberus receipt index v1", []byte(kind), value)
	return key(d)
}

func addressKey(who abi.Address) key { return labelled("address", who[:]) }
func taskKey(id abi.TaskID) key      { return labelled("task", id[:]) }
func brainKey(id abi.BrainID) key {
	return labelled("brain", binary.BigEndian.AppendUint16(nil, uint16(id)))
}

// bits returns where a key is in a filter.
func (k key) bits() (list [probes]uint64) {
	for i := range list {
		list[i] = binary.BigEndian.Uint64(k[8*i:]) % filterBits
	}
	return list
}

func (s *Store) indexPath(names abi.Digest) string {
	return filepath.Join(s.cfg.Dir, hex.EncodeToString(names[:]))
}

// mayHave reports whether a page may have all keys. A page without an index may.
func (s *Store) mayHave(names abi.Digest, keys []key) bool {
	if len(keys) == 0 {
		return true
	}
	f, err := os.Open(s.indexPath(names))
	if err != nil {
		return true
	}
	defer f.Close() //nolint:errcheck // nothing was written
	var b [1]byte
	for _, k := range keys {
		for _, bit := range k.bits() {
			if _, err := f.ReadAt(b[:], int64(bit/8)); err != nil {
				return true
			}
			if b[0]&(1<<(bit%8)) == 0 {
				return false
			}
		}
	}
	return true
}

// index makes the filter of a page.
func (s *Store) index(names abi.Digest, entries []*receipt.Entry) error {
	filter := make([]byte, filterBits/8)
	add := func(k key) {
		for _, bit := range k.bits() {
			filter[bit/8] |= 1 << (bit % 8)
		}
	}
	seen := map[abi.Address]bool{{}: true}
	for _, e := range entries {
		for _, who := range [...]abi.Address{
			e.Node, e.People.Client, e.People.Payer, e.People.Payee, e.People.Owner,
		} {
			if !seen[who] {
				seen[who] = true
				add(addressKey(who))
			}
		}
		if e.Brain != 0 {
			add(brainKey(e.Brain))
		}
		if e.Kind == receipt.Task {
			add(taskKey(e.Task))
		}
	}
	if err := atomicfile.Write(s.indexPath(names), filter, 0o600); err != nil {
		return fmt.Errorf("write the receipt index: %w", err)
	}
	return nil
}

// Index makes the filters that are missing and deletes those of pages that are gone.
func (s *Store) Index(ctx context.Context) error {
	w, err := s.look()
	if err != nil {
		return err
	}
	there, err := os.ReadDir(s.cfg.Dir)
	if errors.Is(err, os.ErrNotExist) {
		err = os.MkdirAll(s.cfg.Dir, 0o700)
	}
	if err != nil {
		return fmt.Errorf("read the receipt index: %w", err)
	}
	old := make(map[string]bool, len(there))
	for _, f := range there {
		old[f.Name()] = true
	}
	var lost error // a page may have no holders now, and the others are wanted all the same
	for i := range w.Pages {
		names := w.Pages[i].Names
		if name := filepath.Base(s.indexPath(names)); old[name] {
			delete(old, name)
			continue
		}
		entries, err := s.page(ctx, &w, w.FirstPage+uint64(i))
		if err != nil {
			lost = err
			continue
		}
		if err := s.index(names, entries); err != nil {
			return err
		}
	}
	for name := range old {
		if err := os.Remove(filepath.Join(s.cfg.Dir, name)); err != nil {
			return fmt.Errorf("delete the index of a page: %w", err)
		}
	}
	return lost
}
