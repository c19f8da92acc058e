package ingest

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strconv"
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

// A Member is a member of a JSON row, or of an object inside it.
type Member struct {
	// Name is the member's path, as in "features.age". Root is the key in the row that leads to it.
	Name, Root string
	// Depth is 1 for a member of the row itself.
	Depth int
	Kind  MemberKind
	// Cell has the member's position, and the value of a scalar.
	Cell Cell
	// Array is the JSON of a value that is an array, and empty for any other.
	Array string
}

// WithArrayKept returns an array as a scalar, whose opaque cell has the array's JSON as its text.
// It returns any other member as it is.
func (m Member) WithArrayKept() Member {
	if m.Array != "" {
		m.Kind, m.Cell.Text = MemberScalar, m.Array
	}
	return m
}

// MemberKind is the type of a member's value.
type MemberKind uint8

// The kinds of members.
const (
	MemberScalar MemberKind = iota
	MemberNull
	// MemberObject is an object whose members can follow.
	MemberObject
	// MemberCompound is an array, or an object that lies too deep. Its cell is opaque, and has no
	// text if the value is empty.
	MemberCompound
)

// A RowVisitor receives the parts of JSON rows in their order.
type RowVisitor interface {
	// Row begins a row at a position.
	Row(begin Cell) error
	// Member reports whether the members of an object are wanted.
	Member(m Member) (descend bool, err error)
}

// WalkObjects flattens rows that are JSON objects: one after another, as in JSON Lines, or in an
// array.
func WalkObjects(text string, v RowVisitor) error {
	if len(text) > TableBytesMax {
		return largeTable()
	}

	r := &walker{text: text, places: cutter{text: text}, visitor: v}
	r.decoder, _ = NewTokenizer(text)
	inArray := strings.HasPrefix(strings.TrimSpace(text), "[")
	if inArray {
		if _, err := r.token(); err != nil {
			return err
		}
	}

	for !inArray || r.decoder.More() {
		token, err := r.decoder.Token()
		if errors.Is(err, io.EOF) && !inArray {
			return nil
		}
		if err != nil {
			return r.notJSON()
		}
		if token != json.Delim('{') {
			return r.errorf("a row must be an object, such as {\"text\": \"…\"}")
		}
		if err := r.row(); err != nil {
			return err
		}
	}

	if _, err := r.token(); err != nil { // the closing bracket
		return err
	}
	advice := SyntaxAdvice(text, r.decoder.InputOffset())
	if _, end := r.decoder.Token(); !errors.Is(end, io.EOF) {
		return r.errorf("unexpected data after the end of the array%s", advice)
	}
	return nil
}

// walker reads rows token by token, so that each cell has its place.
type walker struct {
	text    string
	decoder Tokenizer
	places  cutter
	visitor RowVisitor
}

func (r *walker) token() (json.Token, error) {
	token, err := r.decoder.Token()
	if err != nil {
		return nil, r.notJSON()
	}
	return token, nil
}

func (r *walker) notJSON() error {
	return r.errorf("invalid JSON%s", SyntaxAdvice(r.text, r.decoder.InputOffset()))
}

func (r *walker) errorf(format string, args ...any) error {
	return Coded(CodeSyntax, At(r.text, r.decoder.InputOffset(), format, args...))
}

// row reads a row whose brace was read.
func (r *walker) row() error {
	if err := r.visitor.Row(r.places.place(int(r.decoder.InputOffset()))); err != nil {
		return err
	}
	return r.object(Member{})
}

// object reads the members of an object whose brace was read.
func (r *walker) object(parent Member) error {
	for r.decoder.More() {
		m, err := r.member(parent)
		if err != nil {
			return err
		}
		descend, err := r.visitor.Member(m)
		if err != nil {
			return err
		}

		switch {
		case m.Kind == MemberObject && descend:
			err = r.object(m)
		case m.Kind != MemberScalar && m.Kind != MemberNull && m.Array == "":
			err = r.skip()
		}
		if err != nil {
			return err
		}
	}
	_, err := r.token() // the closing brace
	return err
}

// member reads a key, and its value up to the first token of an object.
func (r *walker) member(parent Member) (Member, error) {
	token, err := r.token()
	if err != nil {
		return Member{}, err
	}
	key, _ := token.(string) // the decoder lets nothing else pass
	key = Normal(key)
	m := Member{Name: key, Root: key, Depth: parent.Depth + 1}
	if parent.Depth > 0 {
		m.Name = parent.Name + "." + key
		m.Root = parent.Root
	}

	from := r.decoder.InputOffset()
	if token, err = r.token(); err != nil {
		return Member{}, err
	}
	m.Cell = r.places.place(int(r.decoder.InputOffset()))

	switch v := token.(type) {
	case nil:
		m.Kind = MemberNull
	case string:
		m.Cell.Text = Normal(v)
		if m.Cell.Text != v || v == "" {
			m.Cell.Verbatim = new(v)
			m.Cell.Changed = !norm.NFC.IsNormalString(r.text[from:r.decoder.InputOffset()])
		}
	case json.Number:
		m.Cell.Text, m.Cell.Exact = v.String(), true
	case bool:
		m.Cell.Text = strconv.FormatBool(v)
	case json.Delim:
		m.Kind = MemberCompound
		if v == '{' && m.Depth < depthMax {
			m.Kind = MemberObject
		}
		m.Cell.Kind = CellOpaque
		begin := r.decoder.InputOffset() - 1 // More may advance the offset.
		if r.decoder.More() {
			m.Cell.Text = "an array or an object"
		}
		if v == '[' {
			if err := r.skip(); err != nil {
				return Member{}, err
			}
			m.Array = r.text[begin:r.decoder.InputOffset()]
		}
	}

	if name, ok := strings.CutSuffix(m.Name, "."+OpaqueKey); ok && m.Kind == MemberScalar {
		m.Name, m.Cell.Kind = name, CellOpaque
	}
	return m, nil
}

// skip reads the rest of an array or an object.
func (r *walker) skip() error {
	for open := 1; open > 0; {
		token, err := r.token()
		if err != nil {
			return err
		}

		switch token {
		case json.Delim('{'), json.Delim('['):
			open++
		case json.Delim('}'), json.Delim(']'):
			open--
		}
	}
	return nil
}

// ReadObjects reads the rows of [WalkObjects] as a table. Each member is a column, and one of an
// object inside has its name after a point, as in "features.age".
func ReadObjects(text string) (*Table, error) { return ArrayRules{}.ReadObjects(text) }

// ArrayRules say what becomes of the arrays in JSON rows. The zero value refuses them all.
type ArrayRules struct {
	// Skips, if not nil, selects the arrays that are left out.
	Skips func(name string) bool
	// Keeps makes a cell of each other array, as [Member.WithArrayKept] does.
	Keeps bool
}

// ReadObjects is like the function [ReadObjects], but applies the rules.
func (rules ArrayRules) ReadObjects(text string) (*Table, error) {
	b := NewObjectTable()
	b.arrays = rules
	if err := WalkObjects(text, b); err != nil {
		return nil, err
	}
	return b.Table()
}

// An ObjectTable collects JSON rows, whose keys may differ.
type ObjectTable struct {
	// columns has the index of each name in names.
	columns map[string]int
	names   []Cell
	rows    []map[int]Cell
	begins  []Cell // where the rows begin
	// cells counts all cells, and width those of the last row, which predicts that of the next.
	cells, width int
	nested       map[int][]string // see [Table.Objects]
	nulls        map[int][]string // see [Table.Nulls]
	nullCount    int
	arrays       ArrayRules
}

// NewObjectTable returns a table without rows.
func NewObjectTable() *ObjectTable {
	return &ObjectTable{
		columns: make(map[string]int), nested: make(map[int][]string), nulls: make(map[int][]string),
	}
}

// Row implements [RowVisitor].
func (b *ObjectTable) Row(begin Cell) error {
	b.begins = append(b.begins, begin)
	b.rows = append(b.rows, make(map[int]Cell, b.width))
	b.width = 0
	return nil
}

// Member implements [RowVisitor]. It refuses duplicate keys, and by default arrays.
func (b *ObjectTable) Member(m Member) (descend bool, err error) {
	row := len(b.rows) - 1
	switch m.Kind {
	case MemberNull:
		if b.nullCount < CellsMax && len(m.Name) <= nameBytesMax {
			b.nulls[row] = append(b.nulls[row], m.Name)
			b.nullCount++
		}
	case MemberObject:
		b.nested[row] = append(b.nested[row], m.Name)
	case MemberCompound:
		if b.arrays.Skips != nil && b.arrays.Skips(m.Name) {
			break
		}
		if b.arrays.Keeps && m.Array != "" {
			return b.Member(m.WithArrayKept())
		}
		err = m.Cell.Errorf("%.80q: a row may contain only strings and numbers, not arrays or objects "+
			"more than %d deep: remove the key, or give each value its own", m.Name, depthMax-1)
	case MemberScalar:
		if _, twice := b.Cell(row, m.Name); twice {
			return false, m.Cell.Errorf("duplicate key %.80q in a row", m.Name)
		}
		err = b.Set(row, m.Name, m.Cell)
	}
	return true, err
}

// Columns returns the names of the columns so far.
func (b *ObjectTable) Columns() []string { return Texts(b.names) }

// Cell returns the cell of a column in the row with an index, if it was set.
func (b *ObjectTable) Cell(row int, column string) (Cell, bool) {
	at, ok := b.columns[column]
	if !ok {
		return Cell{}, false
	}
	c, ok := b.rows[row][at]
	return c, ok
}

// Set sets the cell of a column, which may be new, in the row with an index.
func (b *ObjectTable) Set(row int, column string, c Cell) error {
	at, ok := b.columns[column]
	if !ok {
		at = len(b.names)
		column = strings.Clone(column) // It would keep the whole text in memory.
		b.columns[column] = at
		b.names = append(b.names, Cell{Text: column, Line: c.Line, Column: c.Column})
	}

	b.rows[row][at] = c
	b.width++
	if b.cells++; b.cells > CellsMax {
		return manyCells()
	}
	return nil
}

// Table puts the rows under the names of all.
func (b *ObjectTable) Table() (*Table, error) {
	switch {
	case len(b.rows) == 0:
		return nil, Coded(CodeEmpty, inputError("the table is empty"))
	case len(b.names) == 0:
		return nil, Coded(CodeEmpty, inputError("no row has a value"))
	case len(b.rows)*len(b.names) > CellsMax:
		return nil, inputError("the rows have %d different keys in total: use the same keys in every row",
			len(b.names))
	}
	t := &Table{Columns: b.names, Rows: make([][]Cell, len(b.rows)), Objects: b.nested, Nulls: b.nulls}
	for i := range b.rows {
		t.Rows[i] = b.cellsOf(i)
	}
	return t, nil
}

// cellsOf returns a cell for each column. Those that an object lacks are blank, at its beginning.
func (b *ObjectTable) cellsOf(row int) []Cell {
	cells := slices.Repeat([]Cell{b.begins[row]}, max(1, len(b.names)))
	for at, cell := range b.rows[row] {
		cells[at] = cell
	}
	return cells
}

// readJSONLines makes r read one object from each line.
func (r *Rows) readJSONLines(p *pieces, text string, columns []Cell) {
	o := NewObjectTable()
	o.names = columns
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
				o.arrays = r.Arrays
				row, err = o.line(line, number)
				number++
				r.Columns, r.Nested, r.Null = o.names, o.nested[0], o.nulls[0]
				return row, err
			}
		}
	}
}

// line replaces the rows by the object on a line, whose number counts from 0.
func (b *ObjectTable) line(text string, number int) ([]Cell, error) {
	b.rows, b.begins, b.cells, b.nullCount = b.rows[:0], b.begins[:0], 0, 0
	clear(b.nested)
	clear(b.nulls)

	var valid bool
	r := &walker{text: text, places: cutter{text: text, line: number}, visitor: b}
	r.decoder, valid = NewTokenizer(text)
	if token, _ := r.decoder.Token(); !valid || token != json.Delim('{') {
		return nil, Coded(CodeSyntax, r.places.place(0).Errorf("the line is not one valid JSON object%s",
			DocumentAdvice(text)))
	}
	if err := r.row(); err != nil {
		return nil, err
	}

	if len(b.names) > streamColumnsMax {
		return nil, Coded(CodeTooLarge, b.begins[0].Errorf("the rows have more than %d different keys: "+
			"use the same keys in every row", streamColumnsMax))
	}
	return b.cellsOf(0), nil
}

// streamColumnsMax bounds the keys of JSON Lines.
const streamColumnsMax = 1 << 14
