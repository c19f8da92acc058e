package list

import (
	"regexp"
	"strings"
)

// floatPattern matches a whole number that a program wrote as a float, which adds or drops digits.
var floatPattern = regexp.MustCompile(`^(\d+\.0|\d([.,]\d+)?[eE]\+\d+)$`)

// roundedPattern matches a number of which a spreadsheet has kept only 15 digits.
var roundedPattern = regexp.MustCompile(`^\d([.,]\d+)?[eE]\+(1[5-9]|2\d)$`)

// These match the traces that an export can leave in a name.
var (
	misreadPattern = regexp.MustCompile(`[ÃÂÐ][\x{80}-\x{bf}€‚ƒ„…†‡ˆ‰Š‹ŒŽ‘’“”•–—˜™š›œžŸ]|` +
		`[ÄÅ][\x{80}-\x{9f}¡-¿‡ˆ‚„™›ŸŒ]|â€`)
	replacedPattern = regexp.MustCompile(`\?\pL|\?\?`)
	entityPattern   = regexp.MustCompile(`&(#\d+|#[xX][[:xdigit:]]+|amp|apos|quot|nbsp|szlig|` +
		`[a-zA-Z](uml|acute|grave|tilde));`)
	mixedPattern = regexp.MustCompile(`[a-zA-Z]\p{Cyrillic}|\p{Cyrillic}[a-zA-Z]`)
	nullPattern  = regexp.MustCompile(
		`^\s*(NULL|null|None|undefined|NaN|nan|NaT|N/A|n/a|\\N|<NA>|-0-)\s*$`)
)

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
	case (r == Digits || r == Account || r == Phone) && floatPattern.MatchString(text),
		r == Text && roundedPattern.MatchString(text):
		return "the number is written as a float, which changes its digits; export the column as text"
	default:
		return ""
	}
}

// Garbled describes how an export seems to have changed a name, or returns "". Such a name would
// not find its entry, so it must not be asked.
func (r Rule) Garbled(text string) string {
	switch {
	case r == Account && IsNull(text):
		return "the cell marks a missing number"
	case r == Account && mixedPattern.MatchString(text):
		return "the number has both Latin and Cyrillic letters; type it again"
	case r != Name && r != Alike && r != Party:
		return ""
	case misreadPattern.MatchString(text):
		return "the name seems to be UTF-8 that was read as Windows-1252; export it again"
	case replacedPattern.MatchString(text):
		return `the name has "?" in place of letters; export it again as UTF-8`
	case entityPattern.MatchString(text):
		return "the name has an HTML entity; replace it with its character"
	case mixedPattern.MatchString(text):
		return "a word of the name has both Latin and Cyrillic letters; type it again"
	case IsNull(text):
		return "the cell marks a missing name"
	default:
		return ""
	}
}

// IsNull reports whether a cell is one of the marks that programs write for a missing value.
func IsNull(text string) bool { return nullPattern.MatchString(text) }
