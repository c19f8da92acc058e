package dialogue

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// nameWordsMax bounds the words of a speaker's name.
const nameWordsMax = 6

// sentenceWords occur in sentences that lead up to a colon, but hardly in names.
const sentenceWords = " a an and are as at be but for had has have here i if in is it like my our " +
	"said so that the there these this to was we were what with you your "

// clockPattern is a time of day with an optional date, or the position in a recording.
const clockPattern = `(?:` + datePattern + `,?[ T])?\d{1,2}:\d{2}(?::\d{2})?(?: ?[AaPp][Mm])?`

// turn matches a line that may begin a message. Its groups are a time before the name, in brackets
// or not, the name, a time after it, the colon with its space, and the text.
var turn = regexp.MustCompile(`^(?:\[([^\]]{1,40})\] *|\(?(` + clockPattern + `)\)? +(?:- )?)?` +
	`([^\s:：,;|"!?<>{}\[\]](?:[^:：,;|"\t!?<>{}\[\]]|, ){0,59}?)(?: [(\[](` + clockPattern + `)[)\]])?` +
	` ?(:\s|：|:)(.*)$`)

var (
	// heading matches the line with a name and a time that Slack puts above a message.
	heading = regexp.MustCompile(`^([^\s:][^:\t]{0,59}?)(?:  +|\t)\[?(` + clockPattern + `)\]? *$`)
	// addressed matches the speaker in Zoom's "From Ann to Everyone".
	addressed = regexp.MustCompile(`^From +(.+?) +[Tt]o +.+$`)
	// event matches a line with a time in brackets, which is a notice unless it has a speaker.
	event = regexp.MustCompile(`^\[(` + clockPattern + `)\] +(.*)$`)
)

// A candidate is a line that matches turn.
type candidate struct {
	Message

	// clear reports that the line begins a message even if no other has its name.
	clear bool
}

// parseTranscript returns the messages of lines of the form "Name: text". It returns nil if a
// table's header precedes them, or if only one line has that form and is not the first.
//
// A sentence can have a colon too. A name therefore counts only if it has no word of a sentence, or
// if it begins several lines.
func parseTranscript(lines []string, isHeader func(line string) bool) []Message {
	turns := make(map[string]int)
	for _, line := range lines {
		if c, ok := matchTurn(line); ok {
			turns[c.Speaker]++
		}
	}
	start := func(line string) (Message, bool) {
		c, ok := matchTurn(line)
		return c.Message, ok && (c.clear || turns[c.Speaker] > 1)
	}
	startOrEvent := func(line string) (Message, bool) {
		m, begins := start(line)
		if match := event.FindStringSubmatch(line); !begins && match != nil {
			return Message{Time: match[1], Text: match[2], Kind: System}, true
		}
		return m, begins
	}

	begun, titles := 0, 0
	for _, line := range lines {
		_, begins := start(line)
		switch {
		case strings.TrimSpace(line) == "":
			continue
		case begins:
			begun++
		case begun < 2 && isHeader(line): // The title of a table may have a colon.
			return nil
		case begun == 0:
			titles++
		}
	}
	if begun == 0 || titles > 0 && begun < 2 {
		return nil
	}

	messages := collect(lines, startOrEvent)
	for i := range messages {
		if m := &messages[i]; m.Kind == Written {
			m.Kind = KindOf(m.Text)
		}
	}
	return messages
}

func matchTurn(line string) (candidate, bool) {
	if !strings.ContainsAny(line, ":：") {
		return candidate{}, false
	}
	if match := heading.FindStringSubmatch(line); match != nil {
		return candidate{Message{Time: match[2], Speaker: visible(match[1])}, true},
			len(strings.Fields(match[1])) <= nameWordsMax
	}
	match := turn.FindStringSubmatch(line)
	if match == nil {
		return candidate{}, false
	}

	name, colon, text := strings.Trim(visible(match[3]), "*_"), match[5], match[6]
	if match[2] != "" {
		name = addressed.ReplaceAllString(name, "$1")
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

	sentence := len(words) > 1 && slices.ContainsFunc(words, func(word string) bool {
		return strings.Contains(sentenceWords, " "+word+" ") || word == "I"
	})
	first, _ := utf8.DecodeRuneInString(name)
	return candidate{
		Message: Message{
			Time: match[1] + match[2] + match[4], Speaker: name, Text: strings.TrimPrefix(text, "** "),
		},
		clear: !sentence && (colon != ":" || !unicode.IsLower(first)),
	}, true
}
