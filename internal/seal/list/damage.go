package list

import (
	"regexp"
	"strings"
)

// floatPattern matches a whole number that a program wrote as a float, which adds or drops digits.
var floatPattern = regexp.MustCompile(`^(\d+\.0|\d([.,]\d+)?[eE]\+\d+)$`)

// errorPattern matches the error of a formula in a file that a spreadsheet exported as text.
var errorPattern = regexp.MustCompile(`^#(N/A|NAME\?|(DIV/0|VALUE|REF|NUM|NULL|SPILL|CALC)!)$`)

// Damage describes how a spreadsheet has damaged a key, or returns "". Such a key has a normal
// form, but not the intended one, so it must be neither listed nor asked.
func (r Rule) Damage(text string) string {
	switch text = strings.TrimSpace(text); {
	case r != Exact && errorPattern.MatchString(text):
		return "the cell has the error " + text
	case r != Exact && strings.ContainsAny(text, "\r\n"):
		return "the cell has a line break; a stray quote may have joined several rows"
	case r == Digits && floatPattern.MatchString(text):
		return "the number is written as a float, which changes its digits; export the column as text"
	default:
		return ""
	}
}
