package client

import (
	"github.com/cerberus-host/cerberus/internal/rows"
)

// ReadFiles makes a table of files that hold one request each, such as pictures. Its one column,
// "file", has their names. read returns the content of a file; its error ends the reading. Of the
// options, only Together and Alone apply.
func (b *Brain) ReadFiles(
	names []string, read func(name string) ([]byte, error), o RowOptions,
) (*Rows, error) {
	out := &Rows{
		Columns: []string{"file"}, together: o.Together, alone: o.Alone, ahead: newAheadRows(),
	}
	for i, name := range names {
		raw, err := read(name)
		if err != nil {
			return nil, err
		}
		row := Row{Line: i + 1, Cells: []string{name}, File: name}
		// A picture is reduced at once, so that only one is in memory at its full size.
		request, err := rows.Pictures(raw, b.manifest, b.texts)
		if err != nil {
			row.Err = inputProblem(err)
		} else if _, _, row.Err = b.parse(request); row.Err == nil {
			row.Request = request
		}
		out.List = append(out.List, row)
	}
	return out, nil
}
