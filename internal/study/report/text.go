package report

import (
	"bytes"
	"fmt"
	"math"
	"strings"
	"unicode"

	"golang.org/x/text/width"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// lineColumns is the width at which notes are wrapped, and plotColumns that of a forest plot.
	lineColumns = 80
	plotColumns = 21
	// gap indents tables and separates their columns.
	gap = "  "
)

// Text returns the report for a terminal.
func (r *Report) Text() string {
	lines := []string{r.title() + ": " + r.size()}
	lines = append(lines, wrap(r.Study.Purpose, "")...)
	lines = append(lines, wrap(r.missing(), "")...)
	for _, note := range r.privacyNotes() {
		lines = append(lines, wrap(note, "")...)
	}

	for _, s := range r.textSections() {
		lines = append(append(lines, ""), wrap(s.Title, "")...)
		lines = append(lines, s.table()...)
		for _, note := range s.Notes {
			lines = append(lines, wrap(note, gap)...)
		}
	}
	var b strings.Builder
	for _, line := range lines {
		b.WriteString(abi.Printable(strings.TrimRight(line, " "), math.MaxInt) + "\n")
	}
	return b.String()
}

func (r *Report) textSections() (sections []section) {
	if r.Study.Private() {
		sections = append(sections, r.distributions())
	}
	if !r.printsTables() {
		sections[0].Notes = append(sections[0].Notes, fmt.Sprintf("The %d tables are too long for this "+
			"text; --json has them, as do --csv and --html of a result.", len(r.Results.Analyses)))
		return sections
	}

	for i := range r.Results.Analyses {
		sections = append(sections, r.section(i, false))
	}
	return sections
}

// table returns the section's rows in aligned columns, with the plot to their right.
func (s *section) table() []string {
	if s.Head == nil {
		return nil
	}
	rows := append([][]string{s.Head}, s.Rows...)
	widths := make([]int, len(s.Head))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], columns(cell))
		}
	}
	lines := make([]string, len(rows))
	for n, row := range rows {
		var b strings.Builder
		for i, cell := range row {
			if padding := strings.Repeat(" ", widths[i]-columns(cell)); i < s.Labels {
				b.WriteString(gap + cell + padding)
			} else {
				b.WriteString(gap + padding + cell)
			}
		}
		switch {
		case s.Bars != nil && n > 0:
			b.WriteString(barsText(s.Bars[n-1]))
		case s.Plot == nil:
		case n == 0:
			b.WriteString(gap + s.Plot.axisText())
		default:
			b.WriteString(gap + s.Plot.markText(s.Plot.Marks[n-1]))
		}
		lines[n] = b.String()
	}
	return lines
}

// barsText draws some shares side by side.
func barsText(shares []float64) (text string) {
	const barColumns = 16
	for _, share := range shares {
		length := int(math.Round(min(share, 1) * barColumns))
		text += " |" + strings.Repeat("#", length) + strings.Repeat(" ", barColumns-length)
	}
	return text
}

func plotColumn(position float64) int { return int(math.Round(position * (plotColumns - 1))) }

// axisText labels the ends of the axis, and the line of no effect if there is room.
func (f *forest) axisText() string {
	line := bytes.Repeat([]byte{' '}, plotColumns)
	rightAt := plotColumns - len(f.Right.Label)
	copy(line, f.Left.Label)
	copy(line[rightAt:], f.Right.Label)
	if at := plotColumn(f.Null.At); at > len(f.Left.Label) && at < rightAt-1 {
		copy(line[at:], f.Null.Label)
	}
	return string(line)
}

func (f *forest) markText(m *mark) string {
	if m == nil {
		return ""
	}
	line := bytes.Repeat([]byte{' '}, plotColumns)
	for at := plotColumn(m.Low); at <= plotColumn(m.High); at++ {
		line[at] = '-'
	}
	line[plotColumn(f.Null.At)] = '|'
	if m.Below {
		line[0] = '<'
	}
	if m.Above {
		line[plotColumns-1] = '>'
	}
	if !m.Outside {
		line[plotColumn(m.At)] = '*'
	}
	return string(line)
}

// wrap breaks a text into indented lines.
func wrap(text, indent string) []string {
	var lines []string
	for word := range strings.FieldsSeq(text) {
		last := len(lines) - 1
		if last >= 0 && columns(lines[last])+1+columns(word) <= lineColumns {
			lines[last] += " " + word
		} else {
			lines = append(lines, indent+word)
		}
	}
	return lines
}

// columns returns the width of a text in a terminal.
func columns(text string) int {
	n := 0
	for _, r := range text {
		switch kind := width.LookupRune(r).Kind(); {
		case unicode.Is(unicode.Mn, r):
		case kind == width.EastAsianWide || kind == width.EastAsianFullwidth:
			n += 2
		default:
			n++
		}
	}
	return n
}
