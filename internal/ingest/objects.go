package ingest

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// depthMax bounds how deep an object of a row may lie in others.
const depthMax = 4

// OpaqueKey is the only member of an object that stands for a value that JSON cannot hold, such as
// a JavaScript Date. Its string is for display, and must not be read as an input.
const OpaqueKey = "$opaque"

// IsJSON reports whether a text looks like rows in JSON.
func IsJSON(text string) bool {
	text = strings.TrimSpace(text)
	return strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[")
}

// ReadObjects reads rows that are JSON objects: one after another, as in JSON lines, or in an
// array. Each member is a column, and one of an object inside has its name after a point, as in
// "features.age".
func ReadObjects(text string) (*Table, error) {
	if len(text) > TableBytesMax {
		return nil, largeTable()
	}
	r := &objects{
		text: text, places: cutter{text: text}, columns: make(map[string]int),
		nested: make(map[int][]string),
	}
	r.decoder, _ = NewTokenizer(text)
	inArray := strings.HasPrefix(strings.TrimSpace(text), "[")
	if inArray {
		if _, err := r.token(); err != nil {
			return nil, err
		}
	}
	for {
		if inArray && !r.decoder.More() {
			_, err := r.token() // the bracket that closes
			if err == nil {
				if _, end := r.decoder.Token(); !errors.Is(end, io.EOF) {
					err = r.errorf("unexpected data after the end of the array")
				}
			}
			return r.table(err)
		}
		token, err := r.decoder.Token()
		if errors.Is(err, io.EOF) && !inArray {
			return r.table(nil)
		}
		if err != nil {
			return nil, r.notJSON()
		}
		if token != json.Delim('{') {
			return nil, r.errorf("a row must be an object, such as {\"text\": \"…\"}")
		}
		r.begins = append(r.begins, r.places.place(int(r.decoder.InputOffset())))
		row := make(map[int]Cell)
		if err := r.object(row, "", 1); err != nil {
			return nil, err
		}
		r.rows = append(r.rows, row)
	}
}

// objects reads rows token by token, so that each cell has its place.
type objects struct {
	text    string
	decoder Tokenizer
	places  cutter
	// columns has the place of each name in names.
	columns map[string]int
	names   []Cell
	rows    []map[int]Cell
	begins  []Cell // where the rows begin
	cells   int
	nested  map[int][]string // see [Table.Objects]
}

func (r *objects) token() (json.Token, error) {
	token, err := r.decoder.Token()
	if err != nil {
		return nil, r.notJSON()
	}
	return token, nil
}

func (r *objects) notJSON() error { return r.errorf("invalid JSON") }

func (r *objects) errorf(format string, args ...any) error {
	return Coded(CodeSyntax, At(r.text, r.decoder.InputOffset(), format, args...))
}

// object reads the members of an object whose brace was read.
func (r *objects) object(row map[int]Cell, path string, depth int) error {
	for r.decoder.More() {
		token, err := r.token()
		if err != nil {
			return err
		}
		name, _ := token.(string) // the decoder lets nothing else pass
		name = path + Normal(name)
		from := r.decoder.InputOffset()
		if token, err = r.token(); err != nil {
			return err
		}
		cell := r.places.place(int(r.decoder.InputOffset()))
		switch v := token.(type) {
		case nil:
			continue
		case string:
			if cell.Text = Normal(v); cell.Text != v || v == "" {
				cell.Verbatim = new(v)
				cell.Changed = !norm.NFC.IsNormalString(r.text[from:r.decoder.InputOffset()])
			}
		case json.Number:
			cell.Text, cell.Exact = v.String(), true
		case bool:
			cell.Text = map[bool]string{true: "true", false: "false"}[v]
		case json.Delim:
			if v != '{' || depth == depthMax {
				return cell.Errorf("a row may contain only strings and numbers, not arrays or objects")
			}
			r.nested[len(r.rows)] = append(r.nested[len(r.rows)], name)
			if err := r.object(row, name+".", depth+1); err != nil {
				return err
			}
			continue
		}
		if column, ok := strings.CutSuffix(name, "."+OpaqueKey); ok {
			name, cell.Kind = column, CellOpaque
		}
		at, ok := r.columns[name]
		if !ok {
			at = len(r.names)
			r.columns[strings.Clone(name)] = at
			r.names = append(r.names, Cell{Text: strings.Clone(name), Line: cell.Line, Column: cell.Column})
		}
		if _, twice := row[at]; twice {
			return cell.Errorf("duplicate key %.80q in a row", name)
		}
		row[at] = cell
		if r.cells++; r.cells > CellsMax {
			return manyCells()
		}
	}
	_, err := r.token() // the closing brace
	return err
}

// table puts the rows under the names of all.
func (r *objects) table(err error) (*Table, error) {
	switch {
	case err != nil:
		return nil, err
	case len(r.names) == 0:
		return nil, Coded(CodeEmpty, inputError("the table is empty"))
	case len(r.rows)*len(r.names) > CellsMax:
		return nil, inputError("the rows have %d different keys in total: use the same keys in every row",
			len(r.names))
	}
	t := &Table{Columns: r.names, Rows: make([][]Cell, len(r.rows)), Objects: r.nested}
	for i, row := range r.rows {
		t.Rows[i] = r.row(row, r.begins[i])
	}
	return t, nil
}

// row returns a cell for each column. Those that an object lacks are blank, at its beginning.
func (r *objects) row(members map[int]Cell, begin Cell) []Cell {
	row := slices.Repeat([]Cell{begin}, max(1, len(r.names)))
	for at, cell := range members {
		row[at] = cell
	}
	return row
}

// readJSONLines makes r read one object from each line.
func (r *Rows) readJSONLines(p *pieces, text string, columns []Cell) {
	o := &objects{columns: make(map[string]int), names: columns, nested: make(map[int][]string)}
	for i, c := range columns {
		o.columns[c.Text] = i
	}
	r.Columns, r.JSONLines = columns, true
	number := 0
	r.next = func() (row []Cell, err error) {
		for line := ""; ; number++ {
			if !strings.Contains(text, "\n") {
				text, err = p.extend(text, len(text)+1)
			}
			if err != nil || text == "" {
				return nil, err
			}
			if line, text, _ = strings.Cut(text, "\n"); strings.TrimSpace(line) != "" {
				row, err = o.line(line, number)
				number++
				r.Columns, r.Nested = o.names, o.nested[0]
				return row, err
			}
		}
	}
}

// line reads the object on a line, whose number counts from 0.
func (r *objects) line(text string, number int) ([]Cell, error) {
	var valid bool
	r.text, r.places, r.cells = text, cutter{text: text, line: number}, 0
	clear(r.nested)
	r.decoder, valid = NewTokenizer(text)
	if token, _ := r.decoder.Token(); !valid || token != json.Delim('{') {
		return nil, Coded(CodeSyntax, r.places.place(0).Errorf("the line is not one valid JSON object"))
	}
	begin, cells := r.places.place(int(r.decoder.InputOffset())), make(map[int]Cell, len(r.names))
	if err := r.object(cells, "", 1); err != nil {
		return nil, err
	}
	if len(r.names) > streamColumnsMax {
		return nil, Coded(CodeTooLarge, begin.Errorf("the rows have more than %d different keys: use "+
			"the same keys in every row", streamColumnsMax))
	}
	return r.row(cells, begin), nil
}

// streamColumnsMax bounds the keys of JSON Lines.
const streamColumnsMax = 1 << 14
