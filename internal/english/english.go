// Package english tells English text from other text, so that clients can warn where a shipped
// Brain only guesses. plugins/emotion/README.md has the rates of misses and false alarms.
//
// words.txt has the words that occur at least five times in the training texts of that Brain, and
// the longer words of the Brain sentiment:
//
//	export LC_ALL=C
//	{
//		cut -f1 emotions/train.tsv | tr A-Z a-z | grep -oE '[a-z]{2,}' | sort | uniq -c |
//			awk '$1 >= 5 { print $2 }'
//		grep -xE '[a-z]{4,}' plugins/sentiment/dictionary.txt
//	} | sort -u
package english

import (
	_ "embed"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

//go:embed words.txt
var commonWords string

const (
	// sharedWords are frequent both in English and in another language, and so show neither.
	sharedWords = "ab ad ai alt am ama an as az bin bo car co come cos die do due ed em era eu fa " +
		"fare gut ha hat ho in ma me med men met ni no on op pan papa per plus sa sin so solo son " +
		"ten um van vid war was will ya yer yo"
	// foreignWords are frequent in another language, although some English texts have them too.
	foreignWords = "al auf aus che con da das de del della dem den der des di du een ein eine el en " +
		"er es est et gusto het ich ik il ist je la las le les lo los mi mit na nada ne nicht nie non " +
		"och ou para pas por que se si sie su te tu un una und une va vi vous welt yang ze zu"
)

// The evidence of a word against English, and the sum from which a text is foreign.
const (
	commonWeight  = -1
	unknownWeight = 1
	foreignWeight = 2
	foreignSum    = 2
)

// weights returns the weight of each word that is not unknown.
//
//nolint:gochecknoglobals // It is a constant table.
var weights = sync.OnceValue(func() map[string]int {
	table := make(map[string]int)
	set := func(words string, weight int) {
		for word := range strings.FieldsSeq(words) {
			table[word] = weight
		}
	}

	set(commonWords+" i", commonWeight)
	set(sharedWords, 0)
	set(foreignWords, foreignWeight)
	return table
})

// A Count describes the words of a text. Links, addresses and mentions are not words.
type Count struct {
	// Words counts all words, Common those that are common only in English, and Other those that are
	// rare or foreign.
	Words, Common, Other int

	sum int
}

// CountWords counts the words of a text.
func CountWords(text string) Count {
	var c Count
	for field := range strings.FieldsSeq(strings.ToLower(text)) {
		if strings.Contains(field, "://") || strings.Contains(field, "@") {
			continue
		}
		for word := range strings.FieldsFuncSeq(field, separates) {
			c.add(word)
		}
	}
	return c
}

func separates(r rune) bool { return !unicode.IsLetter(r) && !unicode.Is(unicode.Mc, r) }

func (c *Count) add(word string) {
	weight, listed := weights()[word]
	first, _ := utf8.DecodeRuneInString(word)
	switch {
	case listed, len(word) == 1: // A single letter is an initial, or part of a contraction.
	case unicode.Is(unicode.Latin, first):
		weight = unknownWeight
	default: // In a script without spaces, a run of letters is several words.
		weight = max(foreignWeight, utf8.RuneCountInString(word)/2)
	}

	c.Words++
	c.sum += weight
	if weight < 0 {
		c.Common++
	} else if weight > 0 {
		c.Other++
	}
}

// Foreign reports whether the text has words, and too few of them are English.
func (c Count) Foreign() bool { return c.sum >= foreignSum || c.Common == 0 && c.Other > 0 }
