package webui

import (
	"strings"

	"github.com/cerberus-host/cerberus/client"
)

// wordsShown bounds the matched words that are listed beside a source.
const wordsShown = 6

// source is a passage that a search found, with the words of the question marked.
type source struct {
	Number             int
	Title, Place, Text []span
	File               string
	// Words are the most telling words that matched; none if it was found by meaning alone.
	Words []string
}

// span is a piece of a text.
type span struct {
	Text   string
	Marked bool
}

// Sources returns the passages as the page shows them.
func (q search) Sources() []source {
	list := make([]source, len(q.Found.Passages))
	for i, p := range q.Found.Passages {
		words := strings.Fields(p.Matched)
		list[i] = source{
			Number: i + 1, File: p.Source, Words: words[:min(len(words), wordsShown)],
			Title: spans(p, p.Title), Place: spans(p, p.Place), Text: spans(p, p.Text),
		}
	}
	return list
}

// spans splits a text of a passage at the words that matched.
func spans(p client.Passage, text string) []span {
	var list []span
	at := 0
	for _, mark := range p.Marks(text) {
		list = append(list, span{Text: text[at:mark[0]]}, span{text[mark[0]:mark[1]], true})
		at = mark[1]
	}
	if at < len(text) {
		list = append(list, span{Text: text[at:]})
	}
	return list
}
