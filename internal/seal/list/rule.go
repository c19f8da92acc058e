package list

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// KeyBytesMax bounds a cell of a key, before and after it is normalised.
const KeyBytesMax = 4096

// Rule determines which spellings of a key are equal. Published lists and stored records depend on
// the normal forms, so a rule never changes; a different behaviour needs a new rule.
type Rule string

// The rules.
const (
	// Exact compares the bytes.
	Exact Rule = "exact"
	// Text ignores case, compatibility forms, invisible characters and the amount of white space.
	Text Rule = "text"
	// Digits compares only the decimal digits, of any script.
	Digits Rule = "digits"
	// Name is like Text, and also ignores punctuation, the order of words, accents on Latin, Greek
	// and Cyrillic letters, the difference between katakana and hiragana, and spaces between Han
	// characters or kana.
	Name Rule = "name"
	// Alike is like Name, but compares Latin words by their classes of consonants, and also matches
	// names of three or more words with one word left out.
	Alike Rule = "alike"
)

// The rules that need format 2.
const (
	// Party scores names of persons and organisations. It tolerates titles, legal forms, joined,
	// added and omitted words, other spellings and typing errors.
	Party Rule = "party"
	// Date compares dates in any common notation; see also [OptionalColumn].
	Date Rule = "date"
	// Account compares only letters and digits, and ignores case and leading zeros.
	Account Rule = "account"
	// Phone compares telephone numbers in national or international notation.
	Phone Rule = "phone"
	// Domain compares the hosts of domains, URLs and email addresses, and finds parent domains.
	Domain Rule = "domain"
	// Hash compares hexadecimal digests, and rejects any other text.
	Hash Rule = "hash"
)

// ParseRule returns the rule with a name.
func ParseRule(name string) (Rule, error) {
	if r := Rule(name); r.Format() > 0 {
		return r, nil
	}
	return "", fmt.Errorf("unknown rule %.40q: use exact, text, digits, name or alike, or for a kind of "+
		"value party, date, account, phone, domain or hash", name)
}

// Format returns the first format of lists that has the rule, or 0 for an unknown rule.
func (r Rule) Format() int {
	switch r {
	case Exact, Text, Digits, Name, Alike:
		return 1
	case Party, Date, Account, Phone, Domain, Hash:
		return 2
	}
	return 0
}

// Normal returns the normal form of a text. It returns [ErrKey] if the form is empty or too long,
// and, except for [Exact], if the text is not made of characters of Unicode 15.0.
func (r Rule) Normal(text string) (form string, err error) {
	switch r {
	case Exact:
		form = text
	case Text:
		form, err = fold(text)
		form = singleSpaces(form)
	case Digits:
		form, err = fold(text)
		form = strings.Map(digit, form)
	case Name, Alike, Party:
		var words []string
		if words, err = nameWords(text); r == Alike {
			words = sounds(words)
		}
		form = sortedWords(words)
	case Phone, Domain:
		var p pattern
		if p, err = r.pattern(text); err == nil {
			form = p.entryForms()[0]
		}
	case Date:
		form, err = normalDay(text)
	case Account:
		form, err = normalAccount(text)
	case Hash:
		form, err = normalHash(text)
	default:
		err = fmt.Errorf("%w: unknown rule %.40q", ErrKey, r)
	}
	switch err = cmp.Or(err, checkLength(form)); {
	case err != nil:
		return "", err
	case form == "" && r == Digits && text != "":
		return "", fmt.Errorf("%w: it has no digits", ErrKey)
	case form == "":
		return "", fmt.Errorf("%w: it is empty", ErrKey)
	}
	return form, nil
}

// Accepts reports whether a text is a valid cell under the rule.
func (r Rule) Accepts(text string) bool {
	_, err := r.Normal(text)
	if r == Date {
		_, err = parseDates(text)
	}
	return err == nil
}

func checkLength(text string) error {
	if len(text) > KeyBytesMax {
		return fmt.Errorf("%w: it is longer than %d bytes", ErrKey, KeyBytesMax)
	}
	return nil
}

func singleSpaces(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' }), " ")
}

func sortedWords(words []string) string {
	return strings.Join(slices.Sorted(slices.Values(words)), " ")
}

// nameWords returns the normalised words of a name, of which there is at least one. The part before
// the first comma comes last, so that "Smith, John" has the order of "John Smith".
func nameWords(text string) ([]string, error) {
	// The acute accent is a common apostrophe, which NFKD would turn into a space and a mark.
	folded, err := fold(strings.ReplaceAll(text, "´", "'"))
	if err != nil {
		return nil, err
	}
	var s wordSplitter
	letters := []rune(folded)
	for i, r := range letters {
		switch class := classOf(r); {
		case strings.ContainsRune("'`‘’ʹʻʼʾʿ′", r), r == '.' && betweenInitials(letters, i):
		case class == classSpace || class == classPunctuation:
			s.separate(r == ',')
		case class == classMark:
			s.addMark(r)
		default:
			s.addLetter(r, class)
		}
	}
	s.endWord()
	switch {
	case len(s.words) > 0:
		return slices.Concat(s.words[s.beforeComma:], s.words[:s.beforeComma]), nil
	case singleSpaces(folded) == "":
		return nil, fmt.Errorf("%w: it is empty", ErrKey)
	}
	return nil, fmt.Errorf("%w: it has no letters or digits", ErrKey)
}

// betweenInitials reports whether the character at i stands between two single letters, as the
// first full stop of "S.A." does. Accents do not count.
func betweenInitials(text []rune, i int) bool {
	for _, step := range []int{-1, 1} {
		letters := 0
		for k := i + step; k >= 0 && k < len(text) && letters < 2; k += step {
			if class := classOf(text[k]); class == classLatin || class == classGreekCyrillic {
				letters++
			} else if class != classMark {
				break
			}
		}
		if letters != 1 {
			return false
		}
	}
	return true
}

// wordSplitter collects the words of a name.
type wordSplitter struct {
	words []string
	word  []byte
	// last is the class of the last letter. gap and comma report the separators after it.
	last       class
	gap, comma bool
	// beforeComma is the number of words before the first comma.
	beforeComma int
}

func (s *wordSplitter) separate(comma bool) { s.gap, s.comma = true, s.comma || comma }

// addMark keeps a mark only on letters of scripts in which it is more than an accent.
func (s *wordSplitter) addMark(r rune) {
	if len(s.word) > 0 && !s.gap && s.last != classLatin && s.last != classGreekCyrillic {
		s.word = append(s.word, string(r)...)
	}
}

func (s *wordSplitter) addLetter(r rune, c class) {
	if s.gap && (s.last != classHanKana || c != classHanKana) {
		s.endWord()
	}
	s.word = append(s.word, plainLetter(r)...)
	s.last, s.gap, s.comma = c, false, false
}

func (s *wordSplitter) endWord() {
	if len(s.word) > 0 {
		s.words, s.word = append(s.words, string(s.word)), s.word[:0]
	}
	if s.comma && s.beforeComma == 0 {
		s.beforeComma = len(s.words)
	}
}

// plainLetter replaces katakana, the digits of other scripts, and the Latin letters with strokes
// and ligatures that Unicode does not decompose.
func plainLetter(r rune) string {
	switch r {
	case 'æ':
		return "ae"
	case 'œ':
		return "oe"
	case 'þ':
		return "th"
	case 'ð', 'đ':
		return "d"
	case 'ħ':
		return "h"
	case 'ı':
		return "i"
	case 'ł':
		return "l"
	case 'ø':
		return "o"
	case 'ŧ':
		return "t"
	}
	if r >= 'ァ' && r <= 'ヶ' || r == 'ヽ' {
		return string(r - 'ァ' + 'ぁ')
	}
	if d := digit(r); d >= 0 {
		return string(d)
	}
	return string(r)
}
