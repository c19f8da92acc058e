package parquet

import (
	"fmt"
	"io"
	"iter"
	"slices"

	pq "github.com/parquet-go/parquet-go"
)

// writtenGroupRows is the number of rows in a written row group, which is kept in memory.
const writtenGroupRows = 1 << 15

// ColumnsMax is the largest number of columns that [Write] takes.
const ColumnsMax = pq.MaxColumnIndex

// Write writes a table whose cells are given as texts, with metadata for its footer. A nil cell
// is null. The columns have distinct names, and no kind is [Unsupported].
func Write(
	out io.Writer, columns []Column, metadata map[string]string, rows iter.Seq2[[]*string, error],
) error {
	schema := newGroup(columns)
	options := []pq.WriterOption{
		pq.NewSchema("scores", schema), pq.Compression(&pq.Snappy),
		pq.MaxRowsPerRowGroup(writtenGroupRows), pq.PageBufferSize(64 << 10),
		// Some readers, such as fastparquet, know only these.
		pq.DataPageVersion(1), pq.DefaultEncoding(&pq.Plain),
	}
	for key, value := range metadata {
		options = append(options, pq.KeyValueMetadata(key, value))
	}
	w, row := pq.NewWriter(out, options...), make(pq.Row, len(columns))
	for cells, err := range rows {
		if err == nil && len(cells) != len(columns) {
			err = fmt.Errorf("a row has %d cells instead of %d", len(cells), len(columns))
		}
		for i := 0; err == nil && i < len(cells); i++ {
			if row[i] = pq.NullValue().Level(0, 0, i); cells[i] != nil {
				row[i], err = columns[i].Type.parse(*cells[i], schema.fields[i].Type())
				row[i] = row[i].Level(0, 1, i)
			}
		}
		if err == nil {
			_, err = w.WriteRows([]pq.Row{row})
		}
		if err != nil {
			return err
		}
	}
	return w.Close()
}

// A group keeps the order of its columns, which [pq.Group] sorts by name.
type group struct {
	pq.Group

	fields []pq.Field
}

func newGroup(columns []Column) group {
	g, position := group{Group: make(pq.Group)}, make(map[string]int)
	for i, c := range columns {
		position[c.Name] = i
		g.Group[c.Name] = pq.Optional(c.node())
	}
	g.fields = g.Group.Fields()
	slices.SortFunc(g.fields, func(a, b pq.Field) int {
		return position[a.Name()] - position[b.Name()]
	})
	return g
}

// Fields implements [pq.Node].
func (g group) Fields() []pq.Field { return g.fields }
