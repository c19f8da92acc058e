package guest

import (
	"strconv"
	"strings"
)

// Entries are named byte strings. They are the form of a planning request, of its response, and of
// the data that the build stores in a module. Each name and each content is written as its length
// in decimal, a colon and its bytes.
type Entries map[string]string

// The names of the entries in a module.
const (
	// publicEntry has the names of the public fields, separated by commas.
	publicEntry = "public"
	// planPrefix is followed by the values of the public fields, separated by commas.
	planPrefix = "plan:"
	// roundedPrefix is followed by a variant's number, a colon and the name of an output. The build
	// adds such an entry if the output's whole numbers are to be rounded.
	roundedPrefix = "rounded:"
	// earlyEntry lets the author's function run during the initialisation.
	earlyEntry = "early"
	// tablePrefix is followed by the name of a file. A planning request has such entries too.
	tablePrefix = "table:"
	// outlinePrefix replaces it for a table whose numbers no client needs.
	outlinePrefix = "outline:"
)

// bytes returns the length of all contents.
func (e Entries) bytes() (total int) {
	for _, content := range e {
		total += len(content)
	}
	return total
}

// ParseEntries reads entries up to the end of the text, or to the first byte that begins none.
func ParseEntries(text string) Entries {
	entries := make(Entries)
	for {
		name, rest, ok := cutString(text)
		if !ok {
			return entries
		}

		content, rest, ok := cutString(rest)
		if !ok {
			return entries
		}
		entries[name], text = content, rest
	}
}

func cutString(text string) (content, rest string, ok bool) {
	// The stored data ends with a megabyte of zeros, which need not be searched.
	const digitsMax = 9
	digits, _, found := strings.Cut(text[:min(len(text), digitsMax)], ":")

	length, err := strconv.Atoi(digits)
	start := len(digits) + 1
	if !found || err != nil || length < 0 || length > len(text)-start {
		return "", "", false
	}
	return text[start : start+length], text[start+length:], true
}

// Entry returns the text of one entry.
func Entry(name, content string) string { return entryHead(name, len(content)) + content }

// entryHead returns what comes before a content of that many bytes.
func entryHead(name string, bytes int) string {
	return strconv.Itoa(len(name)) + ":" + name + strconv.Itoa(bytes) + ":"
}
