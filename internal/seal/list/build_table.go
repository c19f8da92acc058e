package list

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/scan"
)

const (
	// fetchesPerHint is the number of fetches over which a client is assumed to spread a hint.
	fetchesPerHint = 32
	// rowsAtOnce is how many rows the cores share at a time.
	rowsAtOnce = 64
)

// arrange counts the entries of each bucket and chooses the shape of the table.
func (b *builder) arrange(ctx context.Context) error {
	b.Progress(0, 0, "arranging rows")
	var counts [RowsMax]struct {
		duplicates, crowded int
		err                 error
	}
	loads, limit := make([]int, RowsMax), b.header.EntriesPerKey()
	b.pool.Each(RowsMax, func(bucket int) {
		c := &counts[bucket]
		if c.err = ctx.Err(); c.err != nil {
			return
		}
		var keys map[keySeed]*keyEntries
		keys, c.duplicates, c.err = b.spool.group(bucket, limit)
		for _, k := range keys {
			loads[bucket] += min(len(k.complete)+len(k.shortened), limit)
			if len(k.complete) > limit {
				c.crowded++
			}
		}
	})
	r, h := b.report, b.header
	for bucket, c := range &counts {
		if c.err != nil {
			return c.err
		}
		r.Keys += loads[bucket]
		r.Duplicates += c.duplicates
		r.Crowded += c.crowded
	}
	r.Entries = b.valid - r.Duplicates
	h.Entries = max(r.Entries, b.PadTo)
	// A padding entry counts for as many keys as the mean real one, so that the table's size does
	// not reveal how many are real.
	padding := int64(h.Entries-r.Entries) * int64(r.Keys) / int64(r.Entries)
	addRandomLoad(loads, padding)
	shape, ok := cheapestShape(loads, h.slotBytes())
	if !ok {
		return b.tooLarge(int64(r.Keys) + padding)
	}
	h.Rows, h.RowBytes, h.Together = shape.Numbers, shape.Vectors, shape.Together
	h.Table = make([]abi.Digest, h.tableBlobCount())
	return h.Check()
}

// addRandomLoad adds keys to uniformly random buckets.
func addRandomLoad(loads []int, keys int64) {
	random := make([]byte, 64<<10)
	for keys > 0 {
		part := random[:min(int64(len(random)), 2*keys)]
		_, _ = rand.Read(part) // it never fails
		for pair := range slices.Chunk(part, 2) {
			loads[int(binary.BigEndian.Uint16(pair))%len(loads)]++
			keys--
		}
	}
}

// cheapestShape returns the valid shape with the least traffic per fetch. A row joins neighbouring
// buckets, and all rows are as long as the fullest.
func cheapestShape(loads []int, slotBytes int) (best scan.Shape, ok bool) {
	cost := func(s scan.Shape) int {
		return s.QuestionBytes() + s.AnswerBytes() + s.HintBytes()/fetchesPerHint
	}
	for loads = slices.Clone(loads); len(loads) > 0; loads = loads[:len(loads)/2] {
		s := scan.Fetch(slices.Max(loads)*slotBytes, len(loads))
		if s.Vectors <= RowBytesMax && s.Check() == nil && (!ok || cost(s) < cost(best)) {
			best, ok = s, true
		}
		for i := range len(loads) / 2 {
			loads[i] = loads[2*i] + loads[2*i+1]
		}
	}
	return best, ok
}

// write writes the blobs, and then the header with their digests.
func (b *builder) write(ctx context.Context, file *os.File) error {
	h := b.header
	out := io.NewOffsetWriter(file, h.blobsOffset())
	if err := b.writeRows(ctx, out); err != nil {
		return err
	}
	f, size := newFile(h, file)
	rows := rowReader{h, f.blobs}
	digests, err := rows.digests()
	if err != nil {
		return err
	}
	hint, err := rows.hint(ctx, b.pool, stripBytes, func(done, total int) {
		b.Progress(done, total, "computing the hint")
	})
	if err != nil {
		return err
	}
	h.Digests, h.Hint = abi.SumDigest(digests), abi.SumDigest(hint)
	for i, blob := range h.TableBlobs() {
		h.Table[i], _, err = abi.ReadDigest(io.NewSectionReader(f.blobs[i], 0, blob.Bytes))
		if err != nil {
			return err
		}
	}
	if _, err := out.Write(slices.Concat(digests, hint)); err != nil {
		return fmt.Errorf("write the list: %w", err)
	}
	if _, err := file.WriteAt([]byte(h.Text()+"\n"), 0); err != nil {
		return fmt.Errorf("write the list: %w", err)
	}
	b.report.Bytes = size
	return file.Chmod(0o644) // the file is public
}

func (b *builder) writeRows(ctx context.Context, out io.Writer) error {
	h := b.header
	count := min(rowsAtOnce, h.Rows)
	data, errs := make([]byte, count*h.RowBytes), make([]error, count)
	for first := 0; first < h.Rows; first += count {
		b.Progress(first, h.Rows, "writing rows")
		b.pool.Each(count, func(i int) { errs[i] = b.fillRow(data[i*h.RowBytes:][:h.RowBytes], first+i) })
		if err := errors.Join(ctx.Err(), errors.Join(errs...)); err != nil {
			return err
		}
		if _, err := out.Write(data); err != nil {
			return fmt.Errorf("write the list: %w", err)
		}
	}
	return nil
}

// fillRow encrypts the entries of a row and adds random ones. Sorting by tag hides which are
// random, and which belong to one key.
func (b *builder) fillRow(row []byte, index int) error {
	width, buckets := b.header.slotBytes(), RowsMax/b.header.Rows
	slots, limit := make([][]byte, 0, len(row)/width), b.header.EntriesPerKey()
	for bucket := index * buckets; bucket < (index+1)*buckets; bucket++ {
		keys, _, err := b.spool.group(bucket, limit)
		if err != nil {
			return err
		}
		for seed, k := range keys {
			values, more := k.values(limit)
			for j, value := range values {
				if more && j == len(values)-1 {
					j++ // See [keySeed.lookup].
				}
				slots = append(slots, seed.encrypt(j, width, value))
			}
		}
	}
	fillers := make([]byte, len(row)-len(slots)*width)
	_, _ = rand.Read(fillers) // it never fails
	slots = slices.AppendSeq(slots, slices.Chunk(fillers, width))
	slices.SortFunc(slots, bytes.Compare)
	for i, slot := range slots {
		copy(row[i*width:], slot)
	}
	return nil
}
