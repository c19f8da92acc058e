// Package dialogue reads the messages of a chat, and summarises their labels by speaker.
//
// [Parse] reads WhatsApp's text export, and transcripts with lines of the form "Name: text". In
// both, a line that starts no message continues the previous one. Package rows turns the messages
// into a table, of which only the text reaches a Brain.
package dialogue

import (
	"regexp"
	"strings"
	"unicode"
)

// A Kind says whether a message has words of its speaker.
type Kind uint8

// The kinds of messages.
const (
	Written    Kind = iota
	Attachment      // a file, a picture or a link, without a caption
	System          // a line that the chat program wrote
)

// A Message is one entry of a conversation.
type Message struct {
	// Line is the number of its first line, from 1.
	Line int
	// Time is as the file writes it. Time and Speaker may be empty.
	Time, Speaker string
	Text          string
	Kind          Kind
}

// Parse returns the messages of a text with Unix line ends, or nil if it is not a conversation.
// isHeader reports whether a line names the columns of a table.
func Parse(text string, isHeader func(line string) bool) []Message {
	lines := strings.Split(text, "\n")
	if messages := parseWhatsApp(lines); messages != nil {
		return messages
	}
	return parseTranscript(lines, isHeader)
}

// collect groups lines into messages. start returns the message that a line begins, if any. Lines
// before the first message are titles.
func collect(lines []string, start func(line string) (Message, bool)) []Message {
	var messages []Message
	open, first := false, 0
	end := func(next int) {
		if open {
			m := &messages[len(messages)-1]
			m.Text = strings.TrimSpace(m.Text + "\n" + strings.Join(lines[first+1:next], "\n"))
		}
	}

	for i, line := range lines {
		m, begins := start(line)
		switch {
		case begins:
			end(i)
			m.Line = i + 1
			messages = append(messages, m)
			open, first = true, i
		case !open && strings.TrimSpace(line) != "":
			messages = append(messages, Message{Line: i + 1, Text: line, Kind: System})
		}
	}
	end(len(lines))
	return messages
}

var (
	// placeholder matches the English texts that stand for an attachment, and a link.
	placeholder = regexp.MustCompile(`^(?:<(?i:media omitted|attached: [^<>\n]+)>|` +
		`(?:location: )?https?://\S+|(?:image|video|audio|sticker|GIF|document|Contact card) omitted)$`)
	// notice matches the English texts that WhatsApp writes under a speaker's name.
	notice = regexp.MustCompile(`^(?:(?:This message was deleted|You deleted this message|` +
		`Missed (?:voice|video) call|Waiting for this message|null)\.?$|POLL:\n)`)
)

// KindOf returns the kind of a message by its text alone.
func KindOf(text string) Kind {
	text = visible(text)
	switch {
	case placeholder.MatchString(text):
		return Attachment
	case notice.MatchString(text):
		return System
	}
	return Written
}

// visible removes the marks of writing direction, and the spaces around a text.
func visible(text string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Bidi_Control, r) {
			return -1
		}
		return r
	}, text))
}
