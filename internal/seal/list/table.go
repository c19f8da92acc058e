package list

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/cores"
)

const (
	// byteOffset is subtracted from the bytes of rows, so that they fit signed numbers.
	byteOffset = 128
	// windowBytes is about how much of the table is transposed at once.
	windowBytes = 4 << 20
	// stripBytes is about how much of the table one core computes the hint of at once, in five times
	// as much memory. stripsMax bounds the strips in memory.
	stripBytes = 16 << 20
	stripsMax  = 2
)

// NewTable returns the table from which a node answers private fetches. It returns [ErrFormat] if
// the hint or the digest of a row is not the header's, so that the author cannot use either to
// learn which row a client fetched.
func NewTable(h *Header, open func(Blob) (io.ReaderAt, error)) (*scan.Table, error) {
	if err := h.Check(); err != nil {
		return nil, err
	}
	rows := rowReader{header: h}
	for _, b := range h.TableBlobs() {
		blob, err := open(b)
		if err != nil {
			return nil, fmt.Errorf("open the table %s: %w", b.Digest, err)
		}
		rows.blobs = append(rows.blobs, blob)
	}
	digests, err := rows.digests()
	if err != nil {
		return nil, err
	}
	if _, err := h.ParseDigests(digests); err != nil {
		return nil, err
	}
	table, err := rows.strip(0, h.RowBytes)
	if err != nil {
		return nil, err
	}
	if !abi.SumDigest(table.Hint()).Equal(h.Hint) {
		return nil, fmt.Errorf("%w: the hint of its rows does not match its header", ErrFormat)
	}
	return table, nil
}

// rowReader reads rows from the blobs of a table.
type rowReader struct {
	header *Header
	blobs  []io.ReaderAt
}

// read fills to with the bytes of a row from an offset on.
func (r rowReader) read(to []byte, row, offset int) error {
	h := r.header
	at := int64(row%h.rowsPerBlob()*h.RowBytes + offset)
	if n, err := r.blobs[row/h.rowsPerBlob()].ReadAt(to, at); n < len(to) {
		return fmt.Errorf("read row %d: %w", row, err)
	}
	return nil
}

// digests returns the concatenated digests of all rows.
func (r rowReader) digests() ([]byte, error) {
	var all []byte
	data := make([]byte, r.header.RowBytes)
	for row := range r.header.Rows {
		if err := r.read(data, row, 0); err != nil {
			return nil, err
		}
		digest := abi.SumDigest(data)
		all = append(all, digest[:]...)
	}
	return all, nil
}

// strip returns the fetch table for the bytes from first up to end of all rows.
func (r rowReader) strip(first, end int) (*scan.Table, error) {
	h := r.header
	shape := h.Shape()
	shape.Vectors = end - first
	width := min(windowBytes/h.Rows, shape.Vectors)
	window := make([]byte, h.Rows*width)
	table, err := scan.NewTable(shape, h.Seed(), func(at int, numbers []int8) error {
		for row := range numbers {
			part := window[row*width:][:width]
			if at%width == 0 {
				if err := r.read(part[:min(width, shape.Vectors-at)], row, first+at); err != nil {
					return err
				}
			}
			numbers[row] = int8(int(part[at%width]) - byteOffset)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("build the fetch table: %w", err)
	}
	return table, nil
}

// hint computes the hint in strips of about size bytes. Each group of Together bytes of a row has
// its own part of the hint, so the strips' hints join to that of the whole table.
func (r rowReader) hint(ctx context.Context, pool *cores.Pool, size int, progress func(int, int),
) ([]byte, error) {
	h := r.header
	width := max(size/h.Rows/h.Together, 1) * h.Together
	hints := make([][]byte, (h.RowBytes+width-1)/width)
	for first := 0; first < len(hints); first += stripsMax {
		progress(first, len(hints))
		errs := make([]error, min(stripsMax, len(hints)-first))
		pool.Each(len(errs), func(i int) {
			at := (first + i) * width
			var table *scan.Table
			if table, errs[i] = r.strip(at, min(at+width, h.RowBytes)); errs[i] == nil {
				hints[first+i] = table.Hint()
			}
		})
		if err := errors.Join(errors.Join(errs...), ctx.Err()); err != nil {
			return nil, err
		}
	}
	return slices.Concat(hints...), nil
}
