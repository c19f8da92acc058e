package ingest

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// Decimal is what stands before the decimals of a number: '.' or ',', or 0 where nobody knows.
type Decimal byte

var (
	// numberForm is a number with one kind of mark before the decimals, and maybe another between
	// thousands.
	numberForm = regexp.MustCompile(`^[-+]?[0-9., ]*[0-9][0-9., ]*([eE][-+]?[0-9]{1,4})?$`)
	thousands  = regexp.MustCompile(`^[1-9][0-9]{0,2}([., ][0-9]{3})+$`)
)

// Missing reports whether a cell says that there is no number.
func Missing(text string) bool {
	// The text is folded in place, so that a mark in capitals costs no more than a number.
	var lower [4]byte
	text = strings.TrimSpace(text)
	if len(text) > len(lower) {
		return false
	}
	for i := range len(text) {
		if lower[i] = text[i]; 'A' <= text[i] && text[i] <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}

	switch string(lower[:len(text)]) {
	case "", "na", "n/a", "#n/a", "nan", "null", "none", "?", "-", "–", "—":
		return true
	}
	return false
}

// Truth reads true as 1 and false as 0, also in the words of localised spreadsheets.
func Truth(text string) (v float64, ok bool) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "wahr", "vrai", "verdadero", "verdadeiro", "vero", "waar", "истина":
		return 1, true
	case "false", "falsch", "faux", "falso", "onwaar", "ложь":
		return 0, true
	}
	return 0, false
}

// Infinity returns the sign of a text that spells an infinite number, as Python and databases do.
func Infinity(text string) (sign float64, ok bool) {
	text, negative := strings.CutPrefix(strings.ToLower(strings.TrimSpace(narrow(text))), "-")
	if sign = 1; negative {
		sign = -1
	}
	text = strings.TrimPrefix(text, "+")
	return sign, text == "inf" || text == "infinity" || text == "∞"
}

// reading is what a text means if it is a number.
type reading struct {
	// whole and fraction are the digits before and behind the mark.
	whole, fraction, exponent string
	negative                  bool
	// decimal is the mark that the number shows to be that of decimals; 0 if it shows none.
	decimal Decimal
	// either tells that the mark could as well be one between thousands.
	either bool
}

// readPlain reads digits with an optional minus, point and exponent, as programs write numbers. It
// is much faster than [readFormatted], and agrees with it.
func readPlain(text string) (r reading, ok bool) {
	const exponentDigitsMax = 4

	text, r.negative = strings.CutPrefix(text, "-")
	r.whole, text = cutDigits(text)
	if rest, point := strings.CutPrefix(text, "."); point {
		r.decimal = '.'
		r.fraction, text = cutDigits(rest)
	}
	if text == "" {
		r.either = len(r.fraction) == 3 && len(r.whole) <= 3 && r.whole != "" && r.whole[0] != '0'
		return r, r.whole != ""
	}

	r.exponent = text
	power := text[1:]
	if strings.HasPrefix(power, "-") || strings.HasPrefix(power, "+") {
		power = power[1:]
	}
	digits, rest := cutDigits(power)
	return r, r.whole != "" && (text[0] == 'e' || text[0] == 'E') && rest == "" && digits != "" &&
		len(digits) <= exponentDigitsMax
}

// cutDigits splits a text behind its leading digits.
func cutDigits(text string) (digits, rest string) {
	n := 0
	for n < len(text) && text[n]-'0' <= 9 {
		n++
	}
	return text[:n], text[n:]
}

func readNumber(text string) (reading, bool) {
	if r, ok := readPlain(text); ok {
		return r, true
	}
	return readFormatted(text)
}

func readFormatted(text string) (r reading, ok bool) {
	text = strings.TrimSpace(narrow(text))
	if !numberForm.MatchString(text) {
		return r, false
	}
	r.negative = strings.HasPrefix(text, "-")
	text = strings.TrimLeft(text, "+-")
	if at := strings.IndexAny(text, "eE"); at >= 0 {
		text, r.exponent = text[:at], text[at:]
	}
	last := strings.LastIndexAny(text, ".,")
	if last < 0 {
		r.whole, ok = ungrouped(text, " ")
		return r, ok
	}
	mark, other := text[last:last+1], map[byte]string{'.': ",", ',': "."}[text[last]]
	if strings.Count(text, mark) > 1 { // it is the one between thousands
		r.decimal = Decimal(other[0])
		r.whole, ok = ungrouped(text, mark)
		return r, ok
	}
	r.fraction = text[last+1:]
	r.whole, ok = ungrouped(text[:last], other+" ")
	if text[:last] == "" {
		ok = r.fraction != ""
	}
	r.decimal = Decimal(mark[0])
	r.either = r.exponent == "" && !strings.ContainsAny(text[:last], "., ") &&
		thousands.MatchString(text)
	return r, ok && !strings.ContainsAny(r.fraction, "., ")
}

// ungrouped takes the marks between thousands out of a number, which must be where they belong, all
// of one kind.
func ungrouped(text, marks string) (string, bool) {
	at := strings.IndexAny(text, marks)
	if at < 0 {
		return text, !strings.ContainsAny(text, "., ")
	}
	plain := strings.ReplaceAll(text, text[at:at+1], "")
	return plain, thousands.MatchString(text) && !strings.ContainsAny(plain, "., ")
}

// narrow turns what stands for a character of a plain number into that: the wide digits of Japanese
// keyboards, a minus that is longer than the keyboard's, and the spaces and apostrophes that some
// countries put between thousands.
func narrow(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= '！' && r <= '～':
			return r - '！' + '!'
		case r == '\u2212':
			return '-'
		case r == '\'', r == '’', unicode.IsSpace(r):
			return ' '
		}
		return r
	}, text)
}

// DecimalOf returns the mark before decimals that a number shows, 0 if it shows none.
func DecimalOf(text string) Decimal {
	if r, ok := readNumber(text); ok && !r.either {
		return r.decimal
	}
	return 0
}

// Number reads a number as people and spreadsheets write it, with a point or a comma before the
// decimals, and marks between thousands. Where "1,234" could be two numbers, decimal decides; if it
// is 0, the error names both.
func Number(text string, decimal Decimal) (float64, error) {
	r, ok := readPlain(text)
	if ok && (!r.either || decimal == '.') {
		return parseFloat(text)
	}
	if !ok {
		r, ok = readFormatted(text)
	}
	if !ok {
		return 0, Coded(CodeNumber, inputError("not a number: write one such as 12.5, without a unit"))
	}
	if r.either {
		if decimal == 0 {
			return 0, Coded(CodeDecimal, inputError("%s can be %s%s or %s.%s: set the decimal separator "+
				"with --decimal, a point or a comma", strings.TrimSpace(text), r.whole, r.fraction, r.whole,
				r.fraction))
		}
		if decimal != r.decimal {
			r.whole, r.fraction = r.whole+r.fraction, ""
		}
	}
	v, err := parseFloat(r.whole + "." + r.fraction + "0" + r.exponent)
	if r.negative && err == nil {
		v = math.Copysign(v, -1)
	}
	return v, err
}

// parseFloat reads a number in Go's syntax.
func parseFloat(text string) (float64, error) {
	v, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, Coded(CodeNumber, inputError("the number is too large"))
	}
	return v, nil
}
