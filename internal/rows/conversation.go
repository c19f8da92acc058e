package rows

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/dialogue"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// The codes of the messages that are not sent.
const (
	CodeAttachment = "attachment"
	CodeSystemLine = "system_line"
)

// linesMax bounds the lines of a conversation, each of which can become three cells.
const linesMax = ingest.CellsMax / 3

// loadConversation sets the table to the messages of a chat, and reports whether the file is one.
func (r *reader) loadConversation() bool {
	text := r.file.Text()
	if len(text) > ingest.TableBytesMax || strings.Count(text, "\n") > linesMax {
		return false
	}
	messages := dialogue.Parse(ingest.Normal(text), r.isHeader)
	if messages == nil {
		return false
	}

	// The column of times is there only if a message has one.
	first := 1
	if slices.ContainsFunc(messages, func(m dialogue.Message) bool { return m.Time != "" }) {
		first = 0
	}
	cells := func(line int, texts ...string) (row []ingest.Cell) {
		for _, text := range texts[first:] {
			row = append(row, ingest.Cell{Text: text, Line: int32(line)})
		}
		return row
	}

	field := r.manifest.Request[0].Name
	r.table = &ingest.Table{
		Columns: cells(1, dialogue.TimeColumn, dialogue.SpeakerColumn, field),
	}
	r.kinds = make(map[int]dialogue.Kind, len(messages))
	for _, m := range messages {
		r.table.Rows = append(r.table.Rows, cells(m.Line, m.Time, m.Speaker, m.Text))
		r.kinds[m.Line] = m.Kind
	}
	return true
}

// isHeader reports whether a line has a cell that names a column of the Brain.
func (r *reader) isHeader(line string) bool {
	cells := strings.FieldsFunc(line, func(c rune) bool { return strings.ContainsRune(",;\t|", c) })
	return slices.ContainsFunc(cells, func(cell string) bool {
		return r.known(strings.Trim(cell, `" `))
	})
}

// unscored returns the reason why a row of a conversation is not sent, or nil.
func (r *reader) unscored(cells []ingest.Cell) error {
	kind, parsed := r.kinds[int(cells[0].Line)]
	column, found := r.columnOf(place{field: r.manifest.Request[0].Name})
	if !parsed && found {
		kind = dialogue.KindOf(cells[column].Text)
	}

	switch kind {
	case dialogue.Attachment:
		return &ingest.InputError{Code: CodeAttachment, Text: "the message is an attachment or a link"}
	case dialogue.System:
		return &ingest.InputError{Code: CodeSystemLine, Text: "the line is a notice or a title"}
	case dialogue.Written:
	}
	return nil
}
