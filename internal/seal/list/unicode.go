package list

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// The rules are fixed to Unicode 15.0. Categories, scripts and case folding can change between
// versions, so they come from the tables in unicode_tables.go and not from package unicode. Only
// NFKD comes from x/text: Unicode guarantees that it never changes for assigned characters, and
// all others are rejected first. NFKD makes the same texts equal as NFKC does.

// class is the role of a character in the rules.
type class uint8

const (
	classUnassigned    class = iota
	classOther               // letters of other scripts, numbers and private use
	classSpace               // white space and control characters
	classInvisible           // format characters, variation selectors and fillers
	classMark                // combining marks
	classPunctuation         // punctuation and symbols
	classDigit               // decimal digits; every range begins with a zero
	classLatin               // Latin letters
	classGreekCyrillic       // Greek and Cyrillic letters
	classHanKana             // Han characters, hiragana and katakana
)

// classRange gives the class of the characters from first up to the next range.
type classRange struct {
	first rune
	class class
}

// caseFold is the case folding of a character that NFKD leaves unchanged.
type caseFold struct{ from, to rune }

func rangeOf(r rune) classRange {
	i, found := slices.BinarySearchFunc(classRanges[:], r, func(c classRange, r rune) int {
		return cmp.Compare(c.first, r)
	})
	if !found {
		i--
	}
	return classRanges[i]
}

func classOf(r rune) class {
	if r >= 'a' && r <= 'z' {
		return classLatin
	}
	return rangeOf(r).class
}

// digit returns the ASCII digit with the value of r, or -1 if r is not a decimal digit.
func digit(r rune) rune {
	if r >= 'a' && r <= 'z' {
		return -1
	}
	if c := rangeOf(r); c.class == classDigit {
		return '0' + (r-c.first)%10
	}
	return -1
}

// fold returns a text in NFKD and case folded, without invisible characters, and with a space for
// each white space or control character.
func fold(text string) (string, error) {
	if err := checkLength(text); err != nil {
		return "", err
	}
	visible := make([]byte, 0, len(text))
	for _, r := range text {
		switch c := classOf(r); {
		case r == utf8.RuneError:
			return "", fmt.Errorf("%w: it is not valid UTF-8, or has the replacement character U+FFFD",
				ErrKey)
		case c == classUnassigned:
			return "", fmt.Errorf("%w: it has a character that Unicode 15.0 lacks", ErrKey)
		case c == classSpace:
			visible = append(visible, ' ')
		case c != classInvisible:
			visible = utf8.AppendRune(visible, r)
		}
	}
	// The sharp s is the only letter in NFKD that folds to more than one character.
	folded := strings.ReplaceAll(strings.Map(foldRune, norm.NFKD.String(string(visible))), "ß", "ss")
	folded = norm.NFKD.String(folded)
	// x/text inserts this invisible character after 30 marks, which is not part of NFKD.
	if strings.Contains(folded, norm.GraphemeJoiner) {
		return "", fmt.Errorf("%w: it has more than 30 combining marks in a row", ErrKey)
	}
	return folded, checkLength(folded)
}

func foldRune(r rune) rune {
	if r < 'A' || r >= 'a' && r < utf8.RuneSelf {
		return r
	}
	i, found := slices.BinarySearchFunc(caseFolds[:], r, func(f caseFold, r rune) int {
		return cmp.Compare(f.from, r)
	})
	if found {
		return caseFolds[i].to
	}
	return r
}
