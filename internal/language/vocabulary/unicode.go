package vocabulary

import (
	"cmp"
	_ "embed" // for unicodeData
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

// unicodeData holds the character data of the tokenizers library, as unicode.py observed it. Go's
// own tables would differ from it, and would change a module's digest with each version of Unicode.
//
// A line has a name and items in hexadecimal: ranges such as 41-5a for a property, and pairs such
// as c0=41,300 for a mapping.
//
//go:embed unicode.txt
var unicodeData string

// compileUnicode stores the classes of characters, and the mappings that the normalisers need.
func (d *description) compileUnicode(s *sections) error {
	classes := make([]tokens.Class, unicode.MaxRune+1)
	mappings := map[string]map[string][]byte{"lowercase": {}, "decompose": {}, "compose": {}}
	for line := range strings.Lines(unicodeData) {
		name, items, _ := strings.Cut(line, " ")
		if name == "#" {
			continue
		}
		var err error
		if mapping, ok := mappings[name]; ok {
			err = addPairs(mapping, items)
		} else {
			err = addRanges(classes, name, items)
		}
		if err != nil {
			return fmt.Errorf("the built-in Unicode data for %s is invalid: %w", name, err)
		}
	}
	var ranges []byte
	for r, class := range classes {
		if r < utf8.RuneSelf || class != classes[r-1] {
			ranges = binary.LittleEndian.AppendUint32(appendUint24(ranges, r), uint32(class))
		}
	}
	s[tokens.SectionClasses] = ranges
	uses := func(kind byte) bool {
		return slices.ContainsFunc(d.normalisers, func(s step) bool { return s.kind == kind })
	}
	if uses(tokens.NormaliseLowercase) {
		s[tokens.SectionLowercase] = buildTrie(mappings["lowercase"])
	}
	if uses(tokens.NormaliseNFD) || uses(tokens.NormaliseNFC) {
		s[tokens.SectionDecompositions] = buildTrie(mappings["decompose"])
	}
	if uses(tokens.NormaliseNFC) {
		s[tokens.SectionCompositions] = buildTrie(mappings["compose"])
	}
	return nil
}

func addPairs(mapping map[string][]byte, items string) error {
	for item := range strings.FieldsSeq(items) {
		from, to, _ := strings.Cut(item, "=")
		key, keyErr := codePoints(from, ",")
		value, valueErr := codePoints(to, ",")
		if err := cmp.Or(keyErr, valueErr); err != nil {
			return err
		}
		mapping[string(key)] = []byte(string(value))
	}
	return nil
}

func addRanges(classes []tokens.Class, name, items string) error {
	class, err := property(name)
	if err != nil {
		return err
	}
	for item := range strings.FieldsSeq(items) {
		ends, err := codePoints(item, "-")
		if err != nil {
			return err
		}
		for r := ends[0]; r <= ends[len(ends)-1]; r++ {
			classes[r] |= class
		}
	}
	return nil
}

// property returns the bits that a name of unicodeData stands for.
func property(name string) (tokens.Class, error) {
	// The names are in the order of the bits of tokens.Class.
	bit := slices.Index([]string{
		"letter", "number", "space", "digit", "punctuation", "unprintable", "ideograph", "accent",
		"word", "GCB=Control", "GCB=Extend", "GCB=ZWJ", "GCB=SpacingMark", "GCB=Prepend", "GCB=L",
		"GCB=V", "GCB=T", "GCB=LV", "GCB=LVT", "GCB=Regional_Indicator", "Extended_Pictographic",
		"InCB=Consonant", "InCB=Linker", "InCB=Extend",
	}, name)
	if bit >= 0 {
		return 1 << bit, nil
	}
	combining, err := strconv.ParseUint(strings.TrimPrefix(name, "ccc="), 10, 8)
	return tokens.Class(combining) << tokens.CombiningShift, err
}

func codePoints(list, separator string) ([]rune, error) {
	var runes []rune
	for digits := range strings.SplitSeq(list, separator) {
		r, err := strconv.ParseUint(digits, 16, 21)
		if err != nil {
			return nil, err
		}
		runes = append(runes, rune(r))
	}
	return runes, nil
}
