package display

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// The limits of a brief report. Warnings may add lines, and a command to paste may be wider.
const (
	ReportLines   = 12
	ReportColumns = 100
)

// A Line is a part of a report for people. The first is the title, and has no label.
type Line struct {
	Label string `json:"label"`
	Text  string `json:"text"`
}

// Details returns the line of a brief report that points to the whole one. For a sealed Brain, it
// also names the files with the weights.
func Details(sealed bool) Line {
	text := "add --verbose"
	if sealed {
		text = "keep the .model file and the directory secret; for more, " + text
	}
	return Line{Label: "details", Text: text}
}

// Title returns the first line of a brief report. If that would be too wide, it takes the short
// form of its last sentence, and then shortens the name.
func Title(name, facts, sentence, short string) Line {
	text := fmt.Sprintf("%s: %s. %s", name, facts, sentence)
	if utf8.RuneCountInString(text) <= ReportColumns {
		return Line{Text: text}
	}

	rest := fmt.Sprintf(": %s. %s", facts, short)
	return Line{Text: Shortened(name, ReportColumns-utf8.RuneCountInString(rest)) + rest}
}

// Shortened replaces the middle of a text with an ellipsis, if it has more than limit characters.
func Shortened(text string, limit int) string {
	runes := []rune(text)
	if len(runes) <= limit {
		return text
	}

	kept := max(limit-1, 0)
	return string(runes[:kept/2]) + "…" + string(runes[len(runes)-(kept-kept/2):])
}

// Report formats a title and its lines, which it wraps at [ReportColumns].
func Report(lines []Line) string {
	var b strings.Builder
	b.WriteString(lines[0].Text + "\n")
	for _, l := range lines[1:] {
		for _, row := range l.Rows() {
			b.WriteString(row + "\n")
		}
	}
	return b.String()
}

// Rows returns a line with its label, wrapped at [ReportColumns].
func (l Line) Rows() (rows []string) {
	const labelColumns = 11
	const textColumns = ReportColumns - labelColumns - 3

	label, rest := l.Label, []rune(Plain(l.Text))
	for len(rest) > 0 {
		end := min(len(rest), textColumns)
		for end > 0 && end < len(rest) && rest[end] != ' ' {
			end--
		}
		if end == 0 { // A word is wider than a row.
			end = textColumns
		}

		rows = append(rows, fmt.Sprintf("  %-*s %s", labelColumns, label, string(rest[:end])))
		label, rest = "", rest[end:]
		if len(rest) > 0 && rest[0] == ' ' {
			rest = rest[1:]
		}
	}
	return rows
}
