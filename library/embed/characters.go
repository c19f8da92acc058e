package embed

import (
	_ "embed" // the tables are files
	"sort"
	"strconv"
	"strings"
	"sync"
)

// charactersFile says what becomes of each character: a line for each run, with the
// character that begins it and what that one becomes, in hexadecimal. It is frozen here,
// since the tables of Go change with every version of Unicode.
//
//go:embed characters.txt
var charactersFile string

const (
	// gap ends a word.
	gap rune = 0
	// nothing is left out, as accents are.
	nothing rune = 1
)

// run is a range of characters: gaps, or nothing, or letters that move by one distance.
type run struct{ start, first rune }

//nolint:gochecknoglobals // read once, when a text comes
var runs = sync.OnceValue(func() []run {
	var found []run
	for line := range strings.Lines(charactersFile) {
		start, first, _ := strings.Cut(strings.TrimSpace(line), " ")
		found = append(found, run{number(start, 16), number(first, 16)})
	}
	return found
})

// number reads a number of a file of this package; the digest covers what is in them.
func number(s string, base int) int32 {
	n, err := strconv.ParseInt(s, base, 32)
	if err != nil {
		return 0
	}
	return int32(n)
}

// letterOf returns the small letter without accents that a character becomes, or gap, or
// nothing.
func letterOf(r rune) rune {
	switch {
	case 'a' <= r && r <= 'z':
		return r
	case r == ' ':
		return gap
	}
	table := runs()
	found := table[sort.Search(len(table), func(i int) bool { return table[i].start > r })-1]
	if found.first <= nothing {
		return found.first
	}
	return found.first + r - found.start
}

// Letter returns the character under which r is compared in exact words: a lower-case letter
// without accents, or a digit. It returns 0 if r separates words, and -1 if r is ignored. The
// mapping does not change with the version of Unicode.
func Letter(r rune) rune {
	if letter := letterOf(max(r, 0)); letter != nothing {
		return letter
	}
	return -1
}
