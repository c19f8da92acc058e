package list

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
)

const (
	// spoolBlockBytes is how much of a bucket stays in memory.
	spoolBlockBytes = 4 << 10
	// recordHeadBytes is the length of a record's seed, its flag and the length of its value.
	recordHeadBytes = len(keySeed{}) + 1 + 2
)

// record is one key of an entry.
type record struct {
	seed keySeed
	// shortened reports that the key is a further form of a pattern, such as a shortened name.
	shortened bool
	value     []byte
}

// spool sorts records into one bucket for each row of the largest table, and keeps their order
// within a bucket. Full blocks go to a temporary file, encrypted under a key that is never stored.
// Reading is safe for concurrent use once all records are added.
type spool struct {
	dir        string
	blockBytes int
	cipher     cipher.AEAD
	file       *os.File
	size       int64
	buckets    [RowsMax]struct {
		blocks []extent
		tail   []byte
	}
}

type extent struct{ offset, bytes int64 }

func newSpool(dir string, blockBytes int) (*spool, error) {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // it never fails
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	return &spool{dir: dir, blockBytes: blockBytes, cipher: aead}, err
}

func (s *spool) add(r *record) error {
	b := &s.buckets[r.seed.row(RowsMax)]
	var flag byte
	if r.shortened {
		flag = 1
	}
	b.tail = append(append(b.tail, r.seed[:]...), flag)
	b.tail = append(binary.BigEndian.AppendUint16(b.tail, uint16(len(r.value))), r.value...)
	if len(b.tail) < s.blockBytes {
		return nil
	}
	if s.file == nil {
		f, err := os.CreateTemp(s.dir, "list-spool.*.tmp")
		if err != nil {
			return fmt.Errorf("create a temporary file: %w", err)
		}
		s.file = f
		_ = os.Remove(f.Name()) // on Unix, a killed build then leaves nothing behind
	}
	n, err := s.file.Write(s.cipher.Seal(nil, nil, b.tail, nil))
	if err != nil {
		return fmt.Errorf("write a temporary file: %w", err)
	}
	b.blocks, b.tail = append(b.blocks, extent{s.size, int64(n)}), b.tail[:0]
	s.size += int64(n)
	return nil
}

// each calls use for the records of a bucket.
func (s *spool) each(bucket int, use func(record)) error {
	split := func(data []byte) {
		for len(data) > 0 {
			head := data[len(keySeed{}):recordHeadBytes]
			end := recordHeadBytes + int(binary.BigEndian.Uint16(head[1:]))
			use(record{keySeed(data), head[0] == 1, data[recordHeadBytes:end]})
			data = data[end:]
		}
	}
	for _, e := range s.buckets[bucket].blocks {
		data := make([]byte, e.bytes)
		_, err := s.file.ReadAt(data, e.offset)
		if err == nil {
			data, err = s.cipher.Open(data[:0], nil, data, nil)
		}
		if err != nil {
			return fmt.Errorf("read a temporary file: %w", err)
		}
		split(data)
	}
	split(s.buckets[bucket].tail)
	return nil
}

func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.file.Name())
	}
}

// keyEntries holds the distinct values of one key, up to one more of each kind than a key can have.
type keyEntries struct {
	complete, shortened [][]byte
}

// values returns the values to store. Complete keys come first, so that shortened names cannot
// displace the entry that a question matches exactly.
func (k *keyEntries) values(limit int) (values [][]byte, more bool) {
	values = slices.Concat(k.complete, k.shortened)
	return values[:min(len(values), limit)], len(values) > limit
}

// group returns the keys of a bucket with their values, and the number of duplicate entries.
func (s *spool) group(bucket, limit int,
) (keys map[keySeed]*keyEntries, duplicates int, err error) {
	keys = make(map[keySeed]*keyEntries)
	err = s.each(bucket, func(r record) {
		k := keys[r.seed]
		if k == nil {
			k = new(keyEntries)
			keys[r.seed] = k
		}
		values := &k.complete
		if r.shortened {
			values = &k.shortened
		}
		duplicate := slices.ContainsFunc(*values, func(v []byte) bool { return slices.Equal(v, r.value) })
		switch {
		case duplicate && !r.shortened:
			duplicates++
		case !duplicate && len(*values) <= limit:
			*values = append(*values, r.value)
		}
	})
	return keys, duplicates, err
}
