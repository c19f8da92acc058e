package dialogue

import (
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// Each participant's Zoom words replies and reactions in its own language. The quotation is the
// start of the other message, and can have several lines.
var (
	zoomReply = lazyregexp.New(`(?s)^(?:Replying to|Antwort auf|Antworten auf|Répondre à|` +
		`Respondiendo a|Antwoord verzenden naar|正在回复)\pZ*["“„«]` +
		`(?:.*?["”“»][\pZ\t]*(?:\n|$)|.*?(?:\.\.\.|…)["”“»])`)
	zoomReaction = lazyregexp.New(`(?s)^(?:(?:Reacted to|Heeft gereageerd op|A réagi à|` +
		`Se ha reaccionado a)\pZ.*\pZ(?:with|met|avec|con)\pZ"?` + emojiPattern +
		`"?|Hat auf .* mit ` + emojiPattern + ` reagiert|已使用` + emojiPattern + `回应.*|` +
		`Removed an? "?` + emojiPattern + `"? (?:reaction )?from .*|(?:add|remove) ` + emojiPattern + `)$`)
	// shortened matches a first line with a quotation that ends in an ellipsis.
	shortened = lazyregexp.New(`^[^\n"“„«「]{0,40}["“„«「][^\n]{10,40}(?:\.\.\.|…)\pZ?["”“»」]`)
	// quoting matches a first line with a quotation between a few words, and has these three groups.
	quoting = lazyregexp.New(`^([^\n"“„«「]{0,40})["“„«「]([^\n]{1,60})["”“»」]([^\n]{0,40})(?:\n|$)`)
)

// emojiPattern is one emoji, which can be newer than Go's tables.
const emojiPattern = `[\d#*]?[^\x00-\x7f\pL]{1,12}`

func (d *document) finishZoom(entries []entry) []entry {
	for i := range entries {
		m := &entries[i].Message
		unquote(m)
		if m.Kind == Written && mayQuote(m.Text, entries[:i]) {
			d.doubt(doubtfulQuote, m.Line)
		}
	}
	return entries
}

// mayQuote reports whether a text is laid out as a reply or a reaction in any language.
func mayQuote(text string, earlier []entry) bool {
	if shortened.MatchString(text) {
		return true
	}
	groups := quoting.FindStringSubmatch(text)
	if groups == nil {
		return false
	}

	before, quotation, after, rest := groups[1], groups[2], groups[3], text[len(groups[0]):]
	nextLine, _, _ := strings.Cut(rest, "\n")
	if rest != "" && blank(nextLine) && !blank(before) && blank(after) {
		return true
	}

	hasEmoji := strings.ContainsFunc(before+after, unicode.IsSymbol)
	return (hasEmoji || rest != "") && beginsMessage(quotation, earlier)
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
