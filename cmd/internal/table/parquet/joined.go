package parquet

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"

	pq "github.com/parquet-go/parquet-go"
)

// checkSingle refuses files that were concatenated. Their last footer counts its offsets from the
// start of the last file, so that its columns would be read from the first.
//
// The bytes between the columns and the footer then seem to grow by the length of the earlier
// files, and only that many need to be searched. A single file has just its indexes there.
func checkSingle(f *pq.File) error {
	const (
		seam       = "PAR1PAR1" // the end of one file and the start of the next
		sizeBytes  = 4          // of a footer's size, which precedes the last four bytes of a file
		chunkBytes = 1 << 20
	)

	var tail [sizeBytes]byte
	if _, err := f.ReadAt(tail[:], f.Size()-2*sizeBytes); err != nil {
		return err
	}
	footer := f.Size() - 2*sizeBytes - int64(binary.LittleEndian.Uint32(tail[:]))

	var end int64
	for _, group := range f.Metadata().RowGroups {
		for i := range group.Columns {
			c := &group.Columns[i].MetaData
			start := min(c.DataPageOffset, cmp.Or(c.DictionaryPageOffset, c.DataPageOffset))
			end = max(end, start+c.TotalCompressedSize)
		}
	}

	searched := io.NewSectionReader(f, 0, max(0, footer-end+sizeBytes))
	buffer := make([]byte, min(searched.Size(), chunkBytes+sizeBytes+int64(len(seam))))
	for offset := int64(0); offset < searched.Size(); offset += chunkBytes {
		n, _ := searched.ReadAt(buffer, offset) // An error recurs when the columns are read.
		for at := sizeBytes; at < n; at++ {
			next := bytes.Index(buffer[at:n], []byte(seam))
			if next < 0 {
				break
			}

			// A value can have the same text, but follows its own length instead of a footer's.
			at += next
			size := int64(binary.LittleEndian.Uint32(buffer[at-sizeBytes:]))
			if at > sizeBytes && buffer[at-sizeBytes-1] == 0 && size > 32 && size < offset+int64(at) {
				return plainError{fmt.Errorf("a second Parquet file begins at byte %d: put the files in a "+
					"directory instead of concatenating them, and ask about that", offset+int64(at)+4)}
			}
		}
	}
	return nil
}
