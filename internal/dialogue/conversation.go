// Package dialogue reads the messages of a chat, and summarises their labels by speaker.
//
// [Parse] reads WhatsApp's text export, subtitles, the forms of other programs, and transcripts
// with lines of the form "Name: text". In all of them, a line that starts no message continues the
// previous one, so an unknown header would give a message to the wrong speaker. Parse therefore
// warns of every line whose reading is in doubt. Package rows turns the messages into a table, of
// which only the text reaches a Brain.
package dialogue

import (
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// A Kind says whether a message has words of its speaker.
type Kind uint8

// The kinds of messages.
const (
	Written    Kind = iota
	Attachment      // a file, a picture or a link, without a caption
	System          // a line that the chat program wrote
	Reaction        // an emoji that was attached to another message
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

// Parse returns the messages of a text with Unix line ends, or nil if it is not a conversation. The
// warnings name the lines that may be misread. isHeader reports whether a line names the columns of
// a table.
func Parse(text string, isHeader func(line string) bool) (messages []Message, warnings []string) {
	if IsJSON(text) {
		return nil, nil
	}

	d := &document{lines: strings.Split(text, "\n"), isHeader: isHeader}
	for _, read := range []func() []entry{d.subtitles, d.program, d.whatsApp, d.transcript} {
		entries := read()
		if entries == nil {
			continue
		}

		d.checkSpeakers(entries)
		d.checkDates(entries)
		for _, e := range entries {
			e.Text = visible(e.Text)
			if e.Kind == Written && strings.Contains("\n"+e.Text, "\n> ") {
				d.doubt(doubtfulQuote, e.Line)
			}
			messages = append(messages, e.Message)
		}
		return messages, d.warnings()
	}
	return nil, nil
}

// A document is a text that is being read.
type document struct {
	lines    []string
	isHeader func(line string) bool
	doubts   []doubt
}

// line returns the line with an index, or "" if there is none.
func (d *document) line(i int) string {
	if i < 0 || i >= len(d.lines) {
		return ""
	}
	return d.lines[i]
}

// An entry is a message with its place. The lines from body up to end continue it.
type entry struct {
	Message

	body, end int
}

// A starter returns the message that the first of some lines begins, and the number of lines that
// it has read for that. The number is 0 if the line begins none.
type starter func(lines []string) (Message, int)

// split groups the lines into messages. Lines before the first message are titles.
func (d *document) split(start starter) []entry {
	var entries []entry
	begun := false
	for i := 0; i < len(d.lines); {
		m, n := start(d.lines[i:])
		switch {
		case n > 0:
			begun = true
			m.Line += i + 1 // A starter sets it if the message is not on the first line.
			entries = append(entries, entry{Message: m, body: i + n, end: i + n})
		case begun:
			entries[len(entries)-1].end = i + 1
		case !blank(d.lines[i]):
			title := Message{Line: i + 1, Text: d.lines[i], Kind: System}
			entries = append(entries, entry{Message: title, body: i + 1, end: i + 1})
		}
		i += max(n, 1)
	}

	for i := range entries {
		e := &entries[i]
		e.Text = strings.TrimSpace(e.Text + "\n" + strings.Join(d.lines[e.body:e.end], "\n"))
	}
	return entries
}

// find returns the index of the first line that begins a message, or limit if no earlier one does.
func (d *document) find(start starter, limit int) int {
	for i := range min(len(d.lines), limit) {
		if _, n := start(d.lines[i:]); n > 0 {
			return i
		}
	}
	return limit
}

// sampleLines is the number of lines from which a text's form is told.
const sampleLines = 1000

// count returns the number of lines of the sample that begin a message with a speaker.
func (d *document) count(start starter) (messages int) {
	for i := range min(len(d.lines), sampleLines) {
		if m, n := start(d.lines[i:]); n > 0 && m.Speaker != "" {
			messages++
		}
	}
	return messages
}

// isConversation reports whether start finds messages. It does not if a table's header precedes
// the second one, or if the only one follows other lines.
func (d *document) isConversation(start starter) bool {
	begun, titles := 0, 0
	for i := 0; i < len(d.lines) && begun < 2; {
		_, n := start(d.lines[i:])
		switch {
		case n > 0:
			begun++
		case blank(d.lines[i]):
		case d.isHeader(d.lines[i]): // The title of a table may have a colon.
			return false
		case begun == 0:
			titles++
		}
		i += max(n, 1)
	}
	return begun >= 2 || begun == 1 && titles == 0
}

var (
	// placeholder matches the English texts that stand for an attachment, and a link.
	placeholder = lazyregexp.New(`^(?:<(?i:media omitted|attached: [^<>\n]+)>|` +
		`(?:[Ll]ocation: )?https?://\S+|` +
		`(?:image|video|video note|audio|sticker|GIF|document|Contact card) omitted)$`)
	// notice matches the English texts that WhatsApp and Slack write under a speaker's name.
	notice = lazyregexp.New(`^(?:(?:This message was deleted|You deleted this message|` +
		`Missed (?:voice|video) call|Waiting for this message|null|` +
		`<@[\w|.-]+> has (?:joined|left) the channel|(?:joined|left) #[\w-]+)\.?$|POLL:\n)`)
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

func blank(line string) bool { return strings.TrimSpace(line) == "" }

// isFlush reports whether a line has text and is not indented.
func isFlush(line string) bool {
	return line != "" && strings.TrimLeftFunc(line, unicode.IsSpace) == line
}

func hasDigit(text string) bool { return strings.ContainsFunc(text, unicode.IsDigit) }
