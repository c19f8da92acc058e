package library

import (
	"encoding/binary"
	"fmt"
	"sort"

	"github.com/cerberus-host/cerberus/abi"
)

// rowEntryBytes is what the index has for a row: its digest, and the count of its passages.
const rowEntryBytes = abi.DigestBytes + 4

// Index maps each passage to its row and holds the digest of each row.
type Index struct {
	digests []abi.Digest
	// ends are the numbers of the passages behind each row.
	ends []int
}

// ParseIndex reads the index of a collection.
func ParseIndex(h *Header, blob []byte) (*Index, error) {
	if len(blob) != h.Rows*rowEntryBytes {
		return nil, fmt.Errorf("%w: an index of %d bytes for %d rows", ErrFormat, len(blob), h.Rows)
	}
	x := &Index{make([]abi.Digest, h.Rows), make([]int, h.Rows)}
	passages := 0
	for i := range x.ends {
		entry := blob[i*rowEntryBytes:][:rowEntryBytes]
		copy(x.digests[i][:], entry)
		passages += int(binary.LittleEndian.Uint32(entry[abi.DigestBytes:]))
		if passages > h.Passages {
			break
		}
		x.ends[i] = passages
	}
	if passages != h.Passages {
		return nil, fmt.Errorf("%w: the index does not have the %d passages of the header", ErrFormat,
			h.Passages)
	}
	return x, nil
}

// bytes returns the blob that ParseIndex reads.
func (x *Index) bytes() []byte {
	out := make([]byte, 0, len(x.ends)*rowEntryBytes)
	first := 0
	for i, end := range x.ends {
		out = append(out, x.digests[i][:]...)
		out = binary.LittleEndian.AppendUint32(out, uint32(end-first))
		first = end
	}
	return out
}

// Row returns the row that has a passage, by the passage's number.
func (x *Index) Row(passage int) int { return sort.SearchInts(x.ends, passage+1) }

// Passages returns the numbers of a row's passages: from first to before end.
func (x *Index) Passages(row int) (first, end int) {
	if row > 0 {
		first = x.ends[row-1]
	}
	return first, x.ends[row]
}

// Open returns the passages of a row that came from a node. It refuses bytes that are not the
// row's.
func (x *Index) Open(row int, data []byte) ([]Passage, error) {
	if row < 0 || row >= len(x.digests) {
		return nil, fmt.Errorf("%w: row %d of %d", ErrFormat, row, len(x.digests))
	}
	if got := abi.SumDigest(data); !got.Equal(x.digests[row]) {
		return nil, fmt.Errorf("%w: row %d has digest %s, expected %s",
			ErrFormat, row, got, x.digests[row])
	}
	passages, err := OpenRow(data)
	if err != nil {
		return nil, err
	}
	if first, end := x.Passages(row); len(passages) != end-first {
		return nil, fmt.Errorf("%w: row %d has %d passages, not %d", ErrFormat, row, len(passages),
			end-first)
	}
	return passages, nil
}
