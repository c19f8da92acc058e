package input

import (
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// RowRange parses the value of --row, such as "3" or "1-100". Rows are counted from 1, and last is
// included.
func RowRange(text string) (first, last int, err error) {
	from, to, several := strings.Cut(text, "-")
	if !several {
		to = from
	}

	first, err = strconv.Atoi(from)
	if err == nil {
		last, err = strconv.Atoi(to)
	}
	if err != nil || first < 1 || last < first {
		return 0, 0, usage.Errorf("invalid --row %.20q: use a row number from 1, such as 3, or a "+
			"range, such as 1-100", text)
	}
	return first, last, nil
}

// OutOfRange returns the error for a value of --row that ends after a table's last row.
func OutOfRange(text string, rows int) error {
	return usage.Errorf("--row %s is out of range: the table has the rows 1 to %d", text, rows)
}
