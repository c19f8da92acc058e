package addressbook

import (
	"errors"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// namesBytesMax bounds a file of names.
const namesBytesMax = 16 << 20

// A Book has people's names for addresses. They stay on this machine. Several addresses can have
// one name.
type Book map[string]string

// Of returns the name of an address, or else the address.
func (n Book) Of(address string) string {
	if name := n[address]; name != "" {
		return name
	}
	return address
}

// nameHeaders returns the accepted column headers of a names file.
func nameHeaders() (address, name []string) {
	return []string{"address", "account", "key", "node"}, []string{"name", "site", "department"}
}

// Read reads a table with an address and a name in each row, as spreadsheets save it. Its
// first line can name the columns.
func Read(file string) (Book, error) {
	raw, err := userfile.Read(file, namesBytesMax)
	if err != nil {
		return nil, err
	}

	text, err := ingest.Text(raw)
	if err != nil {
		return nil, usage.Errorf("%s: %w", file, err)
	}

	addressHeaders, labelHeaders := nameHeaders()
	table, err := ingest.ReadTable(text, "address,name", func(s string) bool {
		word := strings.ToLower(strings.TrimSpace(s))
		return isAddress(s) || slices.Contains(addressHeaders, word) ||
			slices.Contains(labelHeaders, word)
	})
	if err != nil {
		return nil, usage.Errorf("%s: %w", file, err)
	}

	rows := table.Rows
	// Without a line of names the first row is one like the others.
	if slices.ContainsFunc(table.Columns, func(c ingest.Cell) bool { return isAddress(c.Text) }) {
		rows = append([][]ingest.Cell{table.Columns}, rows...)
	}

	at, err := nameColumns(table.Columns, rows)
	if err != nil {
		return nil, usage.Errorf("%s: %w", file, err)
	}

	list := make(Book)
	for _, row := range rows {
		cell := row[min(at[0], len(row)-1)]
		who, err := abi.ParseAddress(cell.Text)
		if err != nil {
			return nil, usage.Errorf("%s: %w", file, cell.Errorf("%s", err))
		}

		name := ""
		if at[1] < len(row) {
			// Spreadsheets and web pages leave other spaces between words than people type.
			name = strings.Join(strings.Fields(row[at[1]].Text), " ")
		}
		if other := list[who.String()]; other != "" && other != name {
			return nil, usage.Errorf("%s: %w", file,
				cell.Errorf("%s has two names, %.40q and %.40q; remove one", who, other, name))
		}

		list[who.String()] = name
	}

	return list, nil
}

// isAddress reports whether a cell is meant as an address, so that one with a wrong checksum is
// refused instead of being taken for a header.
func isAddress(s string) bool {
	_, err := abi.ParseAddress(s)
	return err == nil || errors.Is(err, abi.ErrChecksum)
}

// nameColumns finds the column with the addresses and that with the names.
func nameColumns(columns []ingest.Cell, rows [][]ingest.Cell) (at [2]int, err error) {
	addressHeaders, labelHeaders := nameHeaders()
	find := func(words []string) int {
		return slices.IndexFunc(columns, func(c ingest.Cell) bool {
			return slices.Contains(words, strings.ToLower(strings.TrimSpace(c.Text)))
		})
	}

	at = [2]int{find(addressHeaders), find(labelHeaders)}
	if at[0] < 0 && len(rows) > 0 { // the addresses tell their column
		at[0] = slices.IndexFunc(rows[0], func(c ingest.Cell) bool { return isAddress(c.Text) })
	}
	if at[1] < 0 && len(columns) == 2 { // what else is there
		at[1] = 1 - at[0]
	}
	if at[0] < 0 || at[1] < 0 || at[0] == at[1] {
		return at, columns[0].Errorf("expected two columns, address and name")
	}

	return at, nil
}
