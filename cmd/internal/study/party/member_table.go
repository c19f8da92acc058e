package party

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/study/credential"
)

// keyColumn is the column of an issuer's table that has the member keys.
const keyColumn = "key"

// MemberOptions say how to read an issuer's table.
type MemberOptions struct {
	Encoding, Sheet string
	// Attributes are the columns that go into the list. Nil stands for all but the keys.
	Attributes []string
}

// MemberTable is the content of an issuer's table.
type MemberTable struct {
	// Attributes are the columns that were read besides the keys, and NotRead the others.
	Attributes, NotRead []string
	Members             []credential.Member
	// Hidden is the number of members in rows that the sheet hides.
	Hidden int
	// SheetNotice names the sheets of a workbook that were left out, if any.
	SheetNotice string
}

// readMembers reads a table with a column "key" of member keys, and attributes that are whole
// numbers. An error in a cell has its line and column.
func readMembers(from io.Reader, o MemberOptions) (*MemberTable, error) {
	rows, err := ingest.OpenRows(from, o.Encoding, o.Sheet, "key,age", func(name string) bool {
		return ingest.SameColumn(name, keyColumn) || ingest.HasColumn(name, o.Attributes)
	})
	if err != nil {
		return nil, err
	}
	t := &MemberTable{Hidden: len(rows.Hidden), SheetNotice: rows.SheetNotice()}
	columns, err := t.chooseColumns(rows.Columns, o.Attributes)
	if err != nil {
		return nil, err
	}
	lines := make(map[credential.Key]int32)
	for row, err := range rows.All() {
		if err != nil {
			return nil, err
		}
		if len(row) > len(rows.Columns) {
			return nil, row[len(rows.Columns)].Errorf("the row has more cells than the table has columns")
		}
		m, err := t.readMember(row, columns)
		if err != nil {
			return nil, err
		}
		key := row[columns[0]]
		if line, repeated := lines[m.Key]; repeated {
			return nil, key.Errorf("this key is also in line %d; remove one of the rows", line)
		}
		if len(t.Members) == credential.MembersMax {
			return nil, key.Errorf("a list has at most %d members", credential.MembersMax)
		}
		lines[m.Key], t.Members = key.Line, append(t.Members, m)
	}
	if len(t.Members) == 0 {
		return nil, errors.New("the table has no members")
	}
	return t, nil
}

// chooseColumns returns the position of the keys, followed by those of the attributes.
func (t *MemberTable) chooseColumns(header []ingest.Cell, chosen []string) ([]int, error) {
	names := ingest.Texts(header)
	key, err := ingest.FindColumn(keyColumn, names, strings.EqualFold)
	if err != nil {
		return nil, err
	}
	if key < 0 {
		return nil, fmt.Errorf("the first line must name a column %q, with the keys that members got "+
			"from `cerberus study key`", keyColumn)
	}
	attributes := make(map[int]string) // by column, spelled as the issuer chose them
	for _, name := range chosen {
		i, err := ingest.FindColumn(name, names)
		if err != nil {
			return nil, err
		}
		if i < 0 || i == key {
			return nil, fmt.Errorf("the attribute %.80q is not a column besides the keys; the table has %s",
				name, ingest.List(names))
		}
		attributes[i] = name
	}
	columns := []int{key}
	for i, name := range names {
		switch attribute, ok := attributes[i]; {
		case i == key:
		case ok || chosen == nil:
			columns, t.Attributes = append(columns, i), append(t.Attributes, cmp.Or(attribute, name))
		default:
			t.NotRead = append(t.NotRead, name)
		}
	}
	if err := credential.CheckAttributes(t.Attributes); err != nil {
		return nil, fmt.Errorf("%w; choose the columns with --attributes", err)
	}
	return columns, nil
}

func (t *MemberTable) readMember(row []ingest.Cell, columns []int) (credential.Member, error) {
	key, err := credential.ParseKey(row[columns[0]].Text)
	if err != nil {
		return credential.Member{}, row[columns[0]].Errorf("%s", err)
	}
	m := credential.Member{Key: key}
	for i, at := range columns[1:] {
		v, err := ingest.Number(row[at].Text, 0)
		if err != nil || v < 0 || v > math.MaxUint32 || v != math.Trunc(v) {
			return m, row[at].Errorf("%s is %.40q, but an attribute is a whole number from 0 to %d, "+
				"in digits alone; correct it, or name only the other columns in --attributes "+
				"(\"\" for none)",
				t.Attributes[i], row[at].Text, uint32(math.MaxUint32))
		}
		m.Values[i] = uint32(v)
	}
	return m, nil
}
