package rows

import (
	"bytes"
	"encoding/json"
	"errors"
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

var errNestedMessages = errors.New(`the export has its messages under the key "messages": save ` +
	"that array as a file of its own, as `jq .messages` does")

// unzip returns the text of the chat in an archive, and any other file as it is.
func (r *reader) unzip(raw []byte) ([]byte, error) {
	r.chatWarnings = nil
	if !r.conversations || !ingest.IsWorkbook(raw) {
		return raw, nil
	}

	text, warnings, err := dialogue.Unzip(bytes.NewReader(raw), int64(len(raw)), ingest.TableBytesMax)
	if text == nil {
		return raw, err
	}
	r.chatWarnings = warnings
	return text, nil
}

// loadConversation sets the table to the messages of a chat. It returns false if the file is to be
// read as any other table.
func (r *reader) loadConversation() (done bool, err error) {
	text := r.file.Text()
	if !r.conversations || len(text) > ingest.TableBytesMax || strings.Count(text, "\n") > linesMax {
		return false, nil
	}
	if dialogue.IsJSON(text) {
		return r.loadExport(text)
	}

	messages, warnings := dialogue.Parse(ingest.Normal(text), r.isHeader)
	if messages == nil && r.file.IsJSON() { // It only begins with a bracket.
		return true, &ingest.InputError{
			Code: ingest.CodeNoHeader, Text: `no messages were found: begin each with "Name: "`,
		}
	}
	if messages == nil {
		return false, nil
	}

	r.chatWarnings = append(r.chatWarnings, warnings...)
	r.setMessages(messages)
	return true, nil
}

// loadExport reads messages in JSON if they have arrays, which other tables must not have.
func (r *reader) loadExport(text string) (done bool, err error) {
	flat, keys := dialogue.WithoutArrays(text)
	if keys == nil {
		return false, nil
	}

	if !r.file.IsArray() && slices.Contains(keys, "messages") && json.Valid([]byte(text)) {
		return true, errNestedMessages
	}

	r.table, err = ingest.ReadObjects(flat)
	r.chatWarnings = append(r.chatWarnings, "the arrays under "+ingest.List(keys)+" are not read")
	return true, err
}

// isExport reports whether the file has messages in JSON, and so is no single message even if load
// has returned an error.
func (r *reader) isExport(err error) bool {
	return errors.Is(err, errNestedMessages) ||
		r.conversations && r.file != nil && r.file.IsArray() && dialogue.IsJSON(r.file.Text())
}

func (r *reader) setMessages(messages []dialogue.Message) {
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
	case dialogue.Reaction:
		return &ingest.InputError{Code: CodeSystemLine, Text: "the line is a reaction"}
	case dialogue.Written:
	}
	return nil
}
