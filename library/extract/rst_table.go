package extract

import (
	"encoding/csv"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/width"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// rstRule matches a line of a simple table that ends its header or joins columns.
var rstRule = lazyregexp.New(`^[-=]{2,}(?: +[-=]+)*$`)

// rstRow holds the lines of each cell of a row.
type rstRow [][]string

func (r *rst) table(rows []rstRow, headerRows int) {
	r.out.WriteString("<table>")
	for i, row := range rows {
		r.out.WriteString("<tr>")
		for _, lines := range row {
			r.out.WriteString(map[bool]string{true: "<th>", false: "<td>"}[i < headerRows])
			r.blocks(lines)
		}
	}
	r.out.WriteString("</table>")
}

// splitColumns cuts a line at the columns, as a terminal counts them, where cells start.
func splitColumns(line string, starts []int) []string {
	var cells []string
	column, from := 0, 0
	for i, c := range line {
		if len(cells)+1 < len(starts) && column >= starts[len(cells)+1] {
			cells, from = append(cells, line[from:i]), i
		}
		switch kind := width.LookupRune(c).Kind(); {
		case kind == width.EastAsianWide, kind == width.EastAsianFullwidth:
			column += 2
		case !unicode.Is(unicode.Mn, c):
			column++
		}
	}
	return append(cells, line[from:])
}

// addLine adds the parts of a line to the cells of the last row.
func addLine(rows []rstRow, cells []string) {
	row := &rows[len(rows)-1]
	for i, text := range cells {
		if i == len(*row) {
			*row = append(*row, nil)
		}
		if text = strings.TrimSpace(text); text != "" || len((*row)[i]) > 0 {
			(*row)[i] = append((*row)[i], text)
		}
	}
}

// gridTable writes a table drawn with "+", "-" and "|", and returns the number of its lines.
func (r *rst) gridTable(lines []string) int {
	n := 0
	var starts []int
	for ; n < len(lines) && lines[n] != "" && (lines[n][0] == '+' || lines[n][0] == '|'); n++ {
		if !rstGrid.MatchString(lines[n]) {
			continue
		}
		for i := range len(lines[n]) {
			if lines[n][i] == '+' && len(starts) < columnsMax && !slices.Contains(starts, i) {
				starts = append(starts, i)
			}
		}
	}
	slices.Sort(starts)
	var rows []rstRow
	headerRows := 0
	for _, line := range lines[:n] {
		if strings.HasPrefix(line, "+=") {
			headerRows = len(rows)
		}
		if line[0] == '+' || strings.Contains(line, "+--") && strings.Contains(line, "--+") {
			rows = append(rows, nil)
		}
		if line[0] == '+' && rstGrid.MatchString(line) {
			continue
		}
		addLine(rows, gridCells(splitColumns(line, starts)))
	}
	r.table(rows, headerRows)
	return n
}

// gridCells removes the borders from the parts of a line. The text of a cell that spans columns
// goes into the first of them.
func gridCells(parts []string) []string {
	cells := make([]string, len(parts))
	open := 0
	for i, part := range parts {
		switch {
		case strings.Trim(part, "+-=") == "":
		case part[0] == '|', part[0] == '+':
			open, cells[i] = i, part[1:]
		default:
			cells[open] += part
		}
	}
	return cells
}

// simpleTable writes a table between rules of "=", and returns the number of its lines.
func (r *rst) simpleTable(lines []string) int {
	var starts []int
	for i := range len(lines[0]) {
		if lines[0][i] == '=' && (i == 0 || lines[0][i-1] == ' ') && len(starts) < columnsMax {
			starts = append(starts, i)
		}
	}
	var rows []rstRow
	n, headerRows := 1, 0
	for ; n < len(lines); n++ {
		switch line := lines[n]; {
		case line == "":
		case line[0] == '=' && rstRule.MatchString(line):
			if n+1 == len(lines) || lines[n+1] == "" {
				r.table(rows, headerRows)
				return n + 1
			}
			headerRows = len(rows)
		case !rstRule.MatchString(line):
			cells := splitColumns(line, starts)
			if len(rows) == 0 || strings.TrimSpace(cells[0]) != "" {
				rows = append(rows, nil)
			}
			addLine(rows, cells)
		}
	}
	r.table(rows, headerRows)
	return n
}

// tableDirective writes the body of a "table", "list-table" or "csv-table" directive.
func (r *rst) tableDirective(name string, options map[string]string, body []string) {
	var rows []rstRow
	headerRows := smallNumber(options["header-rows"])
	switch name {
	case "list-table":
		for _, item := range listItems(body) {
			rows = append(rows, listItems(item))
		}
	case "csv-table":
		if options["header"] != "" {
			headerRows++
		}
		text := options["header"] + "\n" + strings.Join(body, "\n")
		reader := csv.NewReader(strings.NewReader(text))
		reader.FieldsPerRecord, reader.LazyQuotes, reader.TrimLeadingSpace = -1, true, true
		if len(options["delim"]) == 1 {
			reader.Comma = rune(options["delim"][0])
		}
		if r.tooLarge = r.tooLarge || len(text) > tokenBytesMax; r.tooLarge {
			return
		}
		records, err := reader.ReadAll()
		if err != nil {
			r.code(body)
		}
		for _, record := range records {
			rows = append(rows, nil)
			addLine(rows, record)
		}
	default:
		r.blocks(body)
		return
	}
	r.table(rows, headerRows)
}

// listItems returns the lines of each item of a bullet list.
func listItems(lines []string) [][]string {
	var items [][]string
	for len(lines) > 0 {
		if lines[0] == "" {
			lines = lines[1:]
			continue
		}
		marker := rstItem.FindString(lines[0])
		item := []string{lines[0][len(marker):]}
		for lines = lines[1:]; len(lines) > 0 && (lines[0] == "" || lines[0][0] == ' '); {
			item = append(item, lines[0][min(max(len(marker), 2), indentOf(lines[0])):])
			lines = lines[1:]
		}
		items = append(items, item)
	}
	return items
}
