package table

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

// A reader splits a text into records.
type reader struct {
	rest string
	// cells are those of the current record, and line is where it begins.
	cells []string
	line  int
	// lines counts those that have been read.
	lines int
	err   error
}

func newReader(text string) *reader {
	text = strings.TrimPrefix(text, "\ufeff")
	text = strings.ReplaceAll(text, "\r\n", "\n")
	return &reader{rest: strings.ReplaceAll(text, "\r", "\n")}
}

// next moves to the next record that has any content, and reports whether there is one.
func (r *reader) next() bool {
	for r.rest != "" && r.err == nil {
		r.lines++
		r.line, r.cells = r.lines, r.cells[:0]

		for more := true; more && r.err == nil; {
			more = r.readCell()
		}
		if r.err == nil && !allEmpty(r.cells) {
			return true
		}
	}
	return false
}

// readCell appends a cell, and reports whether the record has more.
func (r *reader) readCell() bool {
	if len(r.cells) == columnsMax {
		r.err = faultAt(r.line, "is too long: a table may have "+strconv.Itoa(columnsMax)+
			" columns; remove some")
		return false
	}

	end := cellEnd(r.rest)
	cell := strings.TrimSpace(r.rest[:end])
	if strings.HasPrefix(cell, `"`) {
		cell = r.readQuoted()
		end = cellEnd(r.rest)
		if r.err == nil && strings.TrimSpace(r.rest[:end]) != "" {
			r.err = faultAt(r.line, "has text after a closing quote; double each quote within a cell")
		}
	}
	r.cells = append(r.cells, cell)

	more := end < len(r.rest) && r.rest[end] == ','
	r.rest = r.rest[min(end+1, len(r.rest)):]
	return more
}

// readQuoted returns a cell in quotes, which may contain commas, line ends and doubled quotes.
func (r *reader) readQuoted() string {
	_, inside, _ := strings.Cut(r.rest, `"`)

	for end := 0; ; end += len(`""`) {
		distance := strings.IndexByte(inside[end:], '"')
		if distance < 0 {
			r.err = faultAt(r.line, "has a quote that is not closed; close it")
			return ""
		}

		end += distance
		if !strings.HasPrefix(inside[end:], `""`) {
			r.rest = inside[end+1:]
			r.lines += strings.Count(inside[:end], "\n")
			return strings.ReplaceAll(inside[:end], `""`, `"`)
		}
	}
}

func cellEnd(text string) int {
	for i := range len(text) {
		if text[i] == ',' || text[i] == '\n' {
			return i
		}
	}
	return len(text)
}

func allEmpty(cells []string) bool {
	return !slices.ContainsFunc(cells, func(cell string) bool { return cell != "" })
}

// checkSeparator refuses a file whose cells are not separated by commas. With decimal commas, it
// could otherwise pass for another table.
func checkSeparator(text string) error {
	header, rest, _ := strings.Cut(strings.TrimLeft(text, " \n"), "\n")
	row, _, _ := strings.Cut(strings.TrimLeft(rest, " \n"), "\n")

	for _, other := range [][2]string{{";", "semicolons"}, {"\t", "tabs"}, {"|", "bars"}} {
		count := countWithinCells(header, other[0])
		if count > 0 && (!strings.Contains(header, ",") || count == countWithinCells(row, other[0])) {
			return errors.New("separates its cells with " + other[1] + "; save it with commas between " +
				"the cells, and with decimal points")
		}
	}
	return nil
}

// countWithinCells counts a separator where it is neither quoted nor the padding beside a comma.
func countWithinCells(line, separator string) int {
	// A line with more commas is refused anyway, and would take long.
	if !strings.Contains(line, separator) || strings.Count(line, ",") > cellsMax {
		return 0
	}

	count, quoted := 0, false
	for cell := range strings.SplitSeq(line, ",") {
		for part := range strings.SplitSeq(strings.TrimSpace(cell), `"`) {
			if !quoted {
				count += strings.Count(part, separator)
			}
			quoted = !quoted
		}
		quoted = !quoted // The cell's last part ends without a quote.
	}
	return count
}
