package billing

import (
	"encoding/csv"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

// Sheet writes a table for spreadsheets, row by row.
type Sheet struct {
	w *csv.Writer
	// comma tells that decimals have one.
	comma bool
	err   error
}

// NewSheet begins a table, with a comma, a semicolon or a tab between cells. The mark at its
// beginning tells spreadsheets that it is UTF-8.
func NewSheet(out io.Writer, separator rune, headers ...string) *Sheet {
	s := &Sheet{w: csv.NewWriter(out), comma: separator == ';'}
	s.w.Comma = separator
	headers[0] = csvask.ByteOrderMark + headers[0]
	s.write(headers)
	return s
}

// Row writes texts as texts that no spreadsheet takes for a formula, and numbers and quantities as
// numbers.
func (s *Sheet) Row(cells ...any) {
	texts := make([]string, len(cells))
	for i, c := range cells {
		switch c := c.(type) {
		case string:
			texts[i] = csvask.Cell(abi.Printable(c, math.MaxInt))
		case Quantity:
			if _, _, err := c.magnitude(); err != nil && s.err == nil {
				s.err = err
			}
			texts[i] = string(c)
			if s.comma {
				texts[i] = strings.Replace(texts[i], ".", ",", 1)
			}
		default:
			texts[i] = fmt.Sprint(c)
		}
	}
	s.write(texts)
}

func (s *Sheet) write(cells []string) {
	if s.err == nil {
		s.err = s.w.Write(cells)
	}
}

// End returns what went wrong with any row.
func (s *Sheet) End() error {
	s.w.Flush()
	if s.err == nil {
		s.err = s.w.Error()
	}
	if s.err != nil {
		return fmt.Errorf("write output: %w", s.err)
	}
	return nil
}
