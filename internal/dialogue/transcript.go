package dialogue

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// nameWordsMax bounds the words of a speaker's name.
const nameWordsMax = 6

// sentenceWords occur in sentences that lead up to a colon, but hardly in names.
const sentenceWords = " a an and are as at be but for had has have here i if in is it like my our " +
	"said so that the there these this to was we were what with you your "

// labelWords often precede a colon in a message, and are hardly names.
const labelWords = " ps p.s. pps nb note notes edit update date time subject re fyi btw todo tldr " +
	"warning error reason problem example link address location agenda reminder also tip idea plan " +
	"result summary source status important "

// nameParticles are the words of a name that are written in lower case.
const nameParticles = " al bin da de del der di du el la le van von "

// clockPattern is a time of day with an optional date, or the position in a recording.
const clockPattern = `(?:` + datePattern + `,?[ T])?\d{1,2}:\d{2}(?::\d{2})?(?:\pZ?[AaPp][Mm])?`

// turn matches a line that may begin a message. Its groups are a time before the name, in brackets
// or not, the name, a time after it, the colon with its space, and the text.
var turn = lazyregexp.New(`^(?:\[([^\]]{1,40})\] *|\(?(` + clockPattern + `)\)? +(?:- )?)?` +
	`([^\s:：,;|"!?<>{}\[\]](?:[^:：,;|"\t!?<>{}\[\]]|, ){0,59}?)(?: [(\[](` + clockPattern + `)[)\]])?` +
	` ?(:\s|：|:)(.*)$`)

var (
	// remark matches what people add to their names, such as "(she/her)".
	remark = lazyregexp.New(`\([^()]*\)|\[[^\[\]]*\]`)
	// event matches a line with a time in brackets, which is a notice unless it has a speaker.
	event = lazyregexp.New(`^\[(?P<time>` + clockPattern + `)\] +(?P<text>.*)$`)
)

// A candidate is a line that matches turn.
type candidate struct {
	Message

	// clear reports that the line begins a message even if no other has its name.
	clear bool
}

// transcript returns the messages of lines of the form "Name: text", or nil.
//
// A sentence can have a colon too. A name therefore counts only if it has no word of a sentence, or
// if it begins several lines.
func (d *document) transcript() []entry {
	turns := make(map[string]int)
	for _, line := range d.lines {
		if c, ok := matchTurn(line); ok {
			turns[c.Speaker]++
		}
	}
	start := func(lines []string) (Message, int) {
		if c, ok := matchTurn(lines[0]); ok && (c.clear || turns[c.Speaker] > 1) {
			return c.Message, 1
		}
		return Message{}, 0
	}
	if !d.isConversation(start) {
		return nil
	}

	entries := d.split(func(lines []string) (Message, int) {
		if m, n := start(lines); n > 0 {
			return m, n
		}
		return match(event, lines[0])
	})
	for i := range entries {
		unquote(&entries[i].Message)
		setKind(&entries[i].Message)
	}

	d.checkJoined(entries, func(lines []string) bool {
		return resemblesTurn(lines[0]) || resemblesHeader(lines)
	})
	d.checkTurns(entries)
	d.checkRecipients(entries)
	return entries
}

// startTurn begins a message at a line that is a turn even if no other has its name.
func startTurn(lines []string) (Message, int) {
	if c, ok := matchTurn(lines[0]); ok && c.clear {
		return c.Message, 1
	}
	return Message{}, 0
}

// resemblesTurn reports whether a line has words before a colon that could be a name.
func resemblesTurn(line string) bool {
	m, n := match(cueName, line)
	return n > 0 && !leadsToColon(m.Speaker)
}

// checkTurns doubts the names of a transcript that may be text: labels, phrases that begin one
// message, and names that never have a time although others do.
func (d *document) checkTurns(entries []entry) {
	messages, times := make(map[string]int), make(map[string]bool)
	turns := 0
	for _, e := range entries {
		if e.Speaker == "" {
			continue
		}
		turns++
		messages[e.Speaker]++
		if e.Time != "" {
			times[e.Speaker] = true
		}
	}

	// If the first line and most others have no name, and no name recurs, the colons are likely
	// those of prose.
	lines := len(slices.DeleteFunc(slices.Clone(d.lines), blank))
	prose := entries[0].Speaker == "" && len(messages) == turns && 2*turns < lines

	d.checkNames(entries, doubtfulName, func(name string) bool {
		if times[name] {
			return leadsToColon(name)
		}
		return prose || len(times) > 0 || isLabel(name) ||
			isSentence(name) || messages[name] == 1 && isPhrase(name)
	})
}

// checkRecipients doubts names such as "Ann till Alla" and "Ann till Ben". In any language, the
// word before the recipient is within most of the names that have a time.
func (d *document) checkRecipients(entries []entry) {
	names, shared := make(map[string]bool), make(map[string]int)
	for _, e := range entries {
		if e.Speaker == "" || names[e.Speaker] || e.Time == "" && !timed.MatchString(e.Text) {
			continue
		}

		names[e.Speaker] = true
		for _, link := range links(e.Speaker) {
			shared[link]++
		}
	}

	d.checkNames(entries, unclearSender, func(name string) bool {
		return names[name] && slices.ContainsFunc(links(name), func(link string) bool {
			return shared[link] > 1 && 2*shared[link] > len(names)
		})
	})
}

// links returns the inner words of a name that could precede a recipient. People share middle
// names, so a word with a capital counts only with the first word, which would mean "From".
func links(name string) (found []string) {
	words := strings.Fields(remark.ReplaceAllString(name, ""))
	for i := 1; i < len(words)-1; i++ {
		first, _ := utf8.DecodeRuneInString(words[i])
		switch {
		case !unicode.IsLetter(first), listed(nameParticles, strings.ToLower(words[i])):
		case !unicode.IsUpper(first):
			found = append(found, words[i])
		case i > 1:
			found = append(found, words[0]+" "+words[i])
		}
	}
	return found
}

func listed(list, word string) bool { return strings.Contains(list, " "+word+" ") }

func isLabel(name string) bool { return listed(labelWords, strings.ToLower(name)) }

func isProperName(name string) bool { return properName.MatchString(name) && !isLabel(name) }

// isSentence reports whether a name has several words, one of which is typical of sentences.
func isSentence(name string) bool {
	words := strings.Fields(name)
	return len(words) > 1 && slices.ContainsFunc(words, func(word string) bool {
		return listed(sentenceWords, word) || word == "I"
	})
}

// isPhrase reports whether a later word of a name is in lower case, as in "Bad news".
func isPhrase(name string) bool {
	_, rest, _ := strings.Cut(name, " ")
	return slices.ContainsFunc(strings.Fields(rest), func(word string) bool {
		return isLower(word) && !listed(nameParticles, word)
	})
}

// leadsToColon reports whether the words before a colon are surely no name, unlike "Ben the Elder".
func leadsToColon(words string) bool {
	return isSentence(words) && isLower(words[strings.LastIndex(words, " ")+1:])
}

func isLower(word string) bool {
	first, _ := utf8.DecodeRuneInString(word)
	return unicode.IsLower(first)
}

func matchTurn(line string) (candidate, bool) {
	if !strings.ContainsAny(line, ":：") {
		return candidate{}, false
	}
	if m, n := matchSlackHeading(line); n > 0 {
		return candidate{m, true}, true
	}
	groups := turn.FindStringSubmatch(line)
	if groups == nil {
		return candidate{}, false
	}

	name, colon, text := strings.Trim(visible(groups[3]), "*_"), groups[5], groups[6]
	if groups[2] != "" && strings.HasPrefix(name, "From ") {
		switch readings := readAddress(name); {
		case len(readings) == 1:
			name = readings[0].sender
		case len(readings) > 1:
			return candidate{}, false
		}
	}
	words := strings.Fields(name)
	if len(words) == 0 || len(words) > nameWordsMax {
		return candidate{}, false
	}

	// Without a space, the colon may be that of a link, a time or a smiley.
	next, _ := utf8.DecodeRuneInString(text)
	if colon == ":" && text != "" && !unicode.IsLetter(next) && !strings.HasPrefix(text, "** ") {
		return candidate{}, false
	}

	return candidate{
		Message: Message{
			Time: groups[1] + groups[2] + groups[4], Speaker: name, Text: strings.TrimPrefix(text, "** "),
		},
		clear: !isSentence(name) && (colon != ":" || !isLower(name)),
	}, true
}
