// Package spreadsheet prepares the cells of CSV files that people open in a spreadsheet.
package spreadsheet

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// ByteOrderMark tells a spreadsheet that a file is UTF-8.
const ByteOrderMark = "\ufeff"

// Cell keeps a spreadsheet from taking a text for a formula, which could send the other cells
// away. Numbers stay as they are.
func Cell(cell string) string {
	cell = strings.Map(func(r rune) rune { // The table may be printed on a terminal.
		if unicode.IsControl(r) && !strings.ContainsRune("\t\n\r", r) {
			return unicode.ReplacementChar
		}
		return r
	}, cell)
	// LibreOffice can trim the spaces before a formula.
	first, _ := utf8.DecodeRuneInString(strings.TrimLeft(cell, " \n"))
	if !strings.ContainsRune("=+-@\t\r＝＋－＠", first) {
		return cell
	}
	if _, err := ingest.Number(strings.TrimSuffix(cell, "%"), '.'); err == nil {
		return cell
	}
	return "'" + cell
}
