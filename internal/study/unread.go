package study

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// shownMax bounds the lines, columns or texts that one note lists.
const shownMax = 10

// listed joins the first of some items, of which there are total.
func listed(items []string, total int) string {
	items = items[:min(len(items), shownMax)]
	text := strings.Join(items, ", ")
	if total > len(items) {
		text += fmt.Sprintf(" and %d more", total-len(items))
	}
	return text
}

// A lineList counts some rows, and keeps the lines of the first few.
type lineList struct {
	count int
	lines []string
}

func (l *lineList) add(row []ingest.Cell) {
	l.count++
	if len(l.lines) < shownMax {
		l.lines = append(l.lines, strconv.Itoa(int(row[0].Line)))
	}
}

// String returns a text such as "2 rows, in lines 4, 9".
func (l *lineList) String() string {
	if l.count == 1 {
		return "1 row, in line " + l.lines[0]
	}
	return fmt.Sprintf("%d rows, in lines %s", l.count, listed(l.lines, l.count))
}

// marks counts the texts that were read as missing values. There are few of those.
type marks map[string]int

func (m marks) add(text string) {
	text = strings.TrimSpace(text)
	if text != "" {
		m[strings.Clone(text)]++
	}
}

func (m marks) String() string {
	var list []string
	for _, text := range slices.Sorted(maps.Keys(m)) {
		list = append(list, fmt.Sprintf("%d × %q", m[text], text))
	}
	return strings.Join(list, ", ")
}

// note returns the sentence about the marks of a column.
func (m marks) note(column string) string {
	return fmt.Sprintf("In %s, these are read as missing: %s.", column, m)
}

// declarable returns the marks that a column can list together, in quotes. Values must differ in
// more than case, and a private study has [Missing] already.
func (m marks) declarable() (list []string) {
	taken := map[string]bool{Missing: true}
	for _, text := range slices.Sorted(maps.Keys(m)) {
		if !taken[foldValue(text)] {
			list = append(list, quoted(text))
		}
		taken[foldValue(text)] = true
	}
	return list
}

// unread collects the parts of a table that neither a draft nor a study uses.
type unread struct {
	// totals are the rows that are labelled as a total, and surplus those with too many cells.
	totals, surplus lineList
	// nameless has the position, from 1, of each column that has cells but no name.
	nameless map[int]bool
}

// addNameless records the cells of a row whose columns have no name.
func (u *unread) addNameless(header, row []ingest.Cell) {
	for i, cell := range row {
		if cell.Text == "" || i < len(header) && header[i].Text != "" {
			continue
		}

		if u.nameless == nil {
			u.nameless = make(map[int]bool)
		}
		u.nameless[i+1] = true
	}
}

func (u *unread) notes() (notes []string) {
	switch {
	case u.totals.count == 1:
		notes = append(notes, "Line "+u.totals.lines[0]+" is labelled as a total, and is not read.")
	case u.totals.count > 1:
		notes = append(notes, fmt.Sprintf("Labelled as a total, and not read: %s. If that label is a "+
			`value of the first column, add it to the column's "values".`, &u.totals))
	}

	if u.surplus.count > 0 {
		notes = append(notes, fmt.Sprintf("Left out, for having more cells than the header: %s.",
			&u.surplus))
	}

	var columns []string
	for _, position := range slices.Sorted(maps.Keys(u.nameless)) {
		columns = append(columns, fmt.Sprint("column ", position))
	}
	if columns != nil {
		notes = append(notes, "Not read, for lack of a name: "+listed(columns, len(columns))+".")
	}
	return notes
}

// unreadableCells counts the cells of a column that have no declared value.
//
// It finds their most frequent texts in bounded memory, by the method of Misra and Gries. Otherwise
// a few early typing errors would hide a whole category that the study lacks.
type unreadableCells struct {
	count int
	// texts has a lower bound for the count of each candidate, which is quoted and shortened.
	texts map[string]int
}

func (u *unreadableCells) add(text string) {
	const candidatesMax = 1024

	u.count++
	if u.texts == nil {
		u.texts = make(map[string]int)
	}

	text = fmt.Sprintf("%.40q", text)
	if u.texts[text] == 0 && len(u.texts) == candidatesMax {
		for other := range u.texts {
			u.texts[other]--
		}
		maps.DeleteFunc(u.texts, func(_ string, count int) bool { return count == 0 })
	}

	if u.texts[text] > 0 || len(u.texts) < candidatesMax {
		u.texts[text]++
	}
}

// examples lists the most frequent texts.
func (u *unreadableCells) examples() string {
	texts := slices.SortedFunc(maps.Keys(u.texts), func(a, b string) int {
		return cmp.Or(cmp.Compare(u.texts[b], u.texts[a]), cmp.Compare(a, b))
	})
	return strings.Join(texts[:min(len(texts), shownMax)], ", ")
}
