package rows

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

const (
	// stemMin is the length from which the beginning of a name can stand for it, as "chol" does.
	stemMin = 3
	// wordMin is the length from which a word of a label counts; "of" and "the" do not.
	wordMin = 4
	// longName is the length from which a name can have two typing mistakes.
	longName = 7
	// columnBytesMax bounds the names that are compared. A longer one is a sentence.
	columnBytesMax = 128
	// comparisonsMax bounds the pairs of a column and an input that are compared for one table.
	comparisonsMax = 1 << 20
)

// camelHump matches the boundary between the words of a name such as maxHeartRate.
var camelHump = regexp.MustCompile(`(\p{Ll})(\p{Lu})`)

// resemblance finds the input that a column may be meant for although it does not have its name.
type resemblance struct {
	inputs []input
	left   int // of comparisonsMax
}

// input is an input's name, with the forms in which it is compared.
type input struct {
	name, alike string
	// labels are its display names in all languages, and words their words.
	labels, words []string
}

func newResemblance(names []string, texts *about.Section) *resemblance {
	r := &resemblance{left: comparisonsMax}
	for _, name := range names {
		in := input{name: name, alike: ingest.FoldColumn(name), words: wordsOf(name)}
		for _, label := range said(texts, func(t about.Text) string { return t.Inputs[name].Label }) {
			in.labels = append(in.labels, ingest.FoldColumn(label))
			in.words = append(in.words, wordsOf(label)...)
		}
		r.inputs = append(r.inputs, in)
	}
	return r
}

// nearest returns the input that a column's name resembles most, or "" if it resembles none.
func (r *resemblance) nearest(column string) (name string) {
	if r.left -= len(r.inputs); len(column) > columnBytesMax || r.left < 0 {
		return ""
	}
	key, words, best := ingest.FoldColumn(column), wordsOf(column), 0.0
	for _, in := range r.inputs {
		if score := in.score(key, words); score > best {
			name, best = in.name, score
		}
	}
	return name
}

// score is above 0 if a column resembles the input, and higher the more it does.
func (in input) score(column string, words []string) float64 {
	shared, equal := 0, 0
	for _, w := range words {
		if slices.Contains(in.words, w) {
			equal++
		}
		if slices.ContainsFunc(in.words, func(own string) bool { return sameStem(w, own, wordMin) }) {
			shared++
		}
	}
	// Equal words of any length, such as "ecg", decide between inputs that share as many stems.
	share := (float64(shared) + float64(equal)/10) / float64(max(len(words), 1))
	switch {
	case column == "":
		return 0
	case misspelt(column, in.alike):
		return 3 + share
	case sameStem(column, in.alike, stemMin), slices.Contains(words, in.alike):
		return 1 + share
	case slices.ContainsFunc(in.labels, func(label string) bool {
		return misspelt(column, label) || overlaps(column, label)
	}):
		return 1
	case shared > 0 && 2*shared >= len(words):
		return share
	}
	return 0
}

// misspelt reports whether two names differ by a typing mistake. Names of one or two letters
// would all do so.
func misspelt(a, b string) bool {
	x, y := utf8.RuneCountInString(a), utf8.RuneCountInString(b)
	allowed := 1
	if min(x, y) >= longName {
		allowed = 2
	}
	return a == b || max(x, y) >= stemMin && max(x-y, y-x) <= allowed &&
		(suggest.Mistakes(a, b) <= allowed || swapped(a, b))
}

// swapped reports whether b is a with two neighbouring letters exchanged.
func swapped(a, b string) bool {
	for i := 0; i+1 < len(a) && len(a) == len(b); i++ {
		if a[i] != b[i] {
			return a[i] == b[i+1] && a[i+1] == b[i] && a[i+2:] == b[i+2:]
		}
	}
	return false
}

// sameStem reports whether one word begins with the other, which has at least so many letters.
func sameStem(a, b string, letters int) bool {
	if len(a) > len(b) {
		a, b = b, a
	}
	return utf8.RuneCountInString(a) >= letters && strings.HasPrefix(b, a)
}

// overlaps reports whether one name contains the other in a script that has no spaces.
func overlaps(a, b string) bool {
	if len(a) > len(b) {
		a, b = b, a
	}
	spaceless := func(r rune) bool { return unicode.In(r, unicode.Han, unicode.Katakana) }
	return utf8.RuneCountInString(a) > 1 && strings.ContainsFunc(a, spaceless) &&
		strings.Contains(b, a)
}

// wordsOf splits a name into its words, in lower case.
func wordsOf(name string) []string {
	name = strings.ToLower(camelHump.ReplaceAllString(name, "$1 $2"))
	return strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) })
}
