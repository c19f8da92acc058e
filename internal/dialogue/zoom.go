package dialogue

import (
	"regexp"
	"strings"
)

var (
	// zoomRecorded matches a message in the chat of a recording.
	zoomRecorded = regexp.MustCompile(`^(?P<time>\d\d:\d\d:\d\d)\t *(?P<speaker>[^\t]{1,120}?) ?:` +
		`(?:\t(?P<text>.*))?$`)
	// zoomSaved matches "From Ann to Everyone:" in a saved chat. The recipient is optional.
	zoomSaved = regexp.MustCompile(zoomTimePattern + `From` + zoomNamePattern +
		`(?: +[Tt]o +.+?)?` + zoomTextPattern)
	// zoomTranslated matches that line in other languages, where it needs the recipient.
	zoomTranslated = regexp.MustCompile(zoomTimePattern + `(?:Von|De|Da|Van)` + zoomNamePattern +
		` +(?:[Aa]n?|[àÀ]|[Pp]ara|naar|aan) +.+?` + zoomTextPattern)
)

// The parts of a message in a saved chat.
const (
	zoomTimePattern = `^(?P<time>` + clockPattern + `)\s+`
	zoomNamePattern = ` +(?P<speaker>.{1,120}?)`
	zoomTextPattern = `\pZ*:(?:\s(?P<text>.*))?$`
)

// Each participant's Zoom words replies and reactions in its own language. The quotation is the
// start of the other message, and can have several lines.
var (
	zoomReply = regexp.MustCompile(`(?s)^(?:Replying to|Antwort auf|Antworten auf|Répondre à|` +
		`Respondiendo a|Antwoord verzenden naar|正在回复)\pZ*["“„«]` +
		`(?:.*?["”“»][\pZ\t]*(?:\n|$)|.*?(?:\.\.\.|…)["”“»])`)
	zoomReaction = regexp.MustCompile(`(?s)^(?:(?:Reacted to|Heeft gereageerd op|A réagi à|` +
		`Se ha reaccionado a)\pZ.*\pZ(?:with|met|avec|con)\pZ"?` + emojiPattern +
		`"?|Hat auf .* mit ` + emojiPattern + ` reagiert|已使用` + emojiPattern + `回应.*|` +
		`Removed an? "?` + emojiPattern + `"? (?:reaction )?from .*|(?:add|remove) ` + emojiPattern + `)$`)
	// shortened matches a first line with a quotation that ends in an ellipsis.
	shortened = regexp.MustCompile(`^[^\n"“„«「]{0,40}["“„«「][^\n]{10,40}(?:\.\.\.|…)\pZ?["”“»」]`)
)

// emojiPattern is one emoji, which can be newer than Go's tables.
const emojiPattern = `[\d#*]?[^\x00-\x7f\pL]{1,12}`

func startZoom(lines []string) (Message, int) {
	if lines[0] == "" || lines[0][0] < '0' || lines[0][0] > '9' {
		return Message{}, 0
	}
	return either(zoomSaved, zoomTranslated, zoomRecorded)(lines)
}

func (d *document) finishZoom(entries []entry) []entry {
	for i := range entries {
		m := &entries[i].Message
		unquote(m)
		if m.Kind == Written && shortened.MatchString(m.Text) {
			d.doubt(doubtfulQuote, m.Line)
		}
	}
	return entries
}

// unquote removes the quotation from a reply of Zoom, and marks a reaction.
func unquote(m *Message) {
	if m.Kind != Written {
		return
	}

	text := visible(m.Text)
	quotation := zoomReply.FindString(text)
	switch {
	case zoomReaction.MatchString(text):
		m.Kind = Reaction
	case quotation == text && text != "": // The reply is a file, which the chat omits.
		m.Kind = Attachment
	default:
		m.Text = strings.TrimSpace(text[len(quotation):])
	}
}
