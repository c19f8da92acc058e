package webui

import (
	"bytes"
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/internal/dialogue"
	"github.com/cerberus-host/cerberus/internal/english"
)

const exampleConversation = `Guest: Hello, I booked a room for tonight.
Hotel: Welcome! We are so glad to have you.
Guest: The bathroom is filthy, it is disgusting.
Guest: I hate being ignored. This is ridiculous!
Hotel: I am so sorry, that is sad to hear.
Guest: I am scared that there will be no other room.
Hotel: You can move to the suite on the top floor.
Guest: Wow, really? I did not expect that!
Guest: Thank you so much, I love it.`

const (
	// messagesShown bounds the listed messages, and barsShown those that are drawn.
	messagesShown, barsShown = 500, 5000
	// messageBytesShown bounds a message on the page.
	messageBytesShown = 1000
	// lanesMax bounds the speakers that have a lane of their own.
	lanesMax = 8
	// tones is the number of colours in conversation.css.
	tones = 8
	// laneHeight is that of a lane's view box, and stubHeight that of a message that is not scored.
	laneHeight, stubHeight = 100, 12
)

// readPasted reads a pasted conversation. The user has pressed the button that sends it, so only a
// price or a choice of columns needs a further step.
func (s *Server) readPasted(v *visit, t table, text string) (part, error) {
	t.pasted, t.raw = text, []byte(text)
	if !t.brain.IsTable(t.raw) && !hasRows(t.brain, t.raw) {
		view := newTableView(t.brain)
		view.ID, view.Pasted = t.file, text
		view.Fault = s.words.text(v.lang, "conversation.unclear")
		return part{template: "ask-table", data: view, status: http.StatusUnprocessableEntity}, nil
	}

	err := t.read()
	if err != nil || t.brain.Price() != "" || t.rows.Requests() == 0 {
		return s.showTable(v, t, err, false)
	}
	return s.beginTable(v, &t), nil
}

func hasRows(b *client.Brain, raw []byte) bool {
	_, err := b.ReadRows(bytes.NewReader(raw), client.RowOptions{})
	return err == nil
}

// conversationView draws the answers to a conversation.
type conversationView struct {
	// Width is the number of messages that a lane has room for.
	Width    int
	Lanes    []*lane
	Messages []messageView
	// More counts the messages that are not listed.
	More int
	// Warnings are those about the file.
	Warnings []string
}

// A lane has the messages of one speaker.
type lane struct {
	Speaker string
	Bars    []messageBar
	Counts  []labelCount
}

// A messageBar is a message in a lane. Tone selects its colour.
type messageBar struct {
	Tone, Title  string
	X, Y, Height int
}

type labelCount struct {
	Tone, Label string
	Count       int
}

type messageView struct{ Tone, Speaker, Text, Label, Confidence, Note string }

// conversation returns the drawing of the answers so far.
func (q question) conversation(lang string) *conversationView {
	answers := q.table.answers
	v := &conversationView{
		Width: min(len(q.table.rows.List), barsShown), More: max(len(answers)-messagesShown, 0),
		Warnings: q.table.rows.Warnings,
	}
	speakerColumn := dialogue.FindSpeaker(q.table.rows.Columns)
	describe := q.labelStyle(lang)

	var summary dialogue.Summary
	bars := make(map[string][]messageBar)
	for i, a := range answers {
		var speaker, label, confidence string
		if speakerColumn >= 0 {
			speaker = abi.Printable(a.Row.Cells[speakerColumn], cellBytesShown)
		}

		height := stubHeight
		if a.Result != nil {
			label, height = a.Answer.Label, laneHeight
			if sure, ok := a.Answer.Confidence(); ok {
				confidence = percent(sure)
				height = int(min(max(sure, 0), 1) * laneHeight)
			}
		}
		m := messageView{Speaker: speaker, Confidence: confidence}
		m.Tone, m.Label = describe(label)

		name := speaker
		if _, own := bars[speaker]; !own && len(bars) >= lanesMax && speaker != "" {
			name = q.server.words.text(lang, "conversation.others")
		}
		summary.Add(name, label)

		text := a.Row.Cells[q.table.textColumn]
		if i < barsShown {
			bars[name] = append(bars[name], messageBar{
				Tone: m.Tone, Title: m.Label + ": " + abi.Printable(text, cellBytesShown),
				X: i, Y: laneHeight - height, Height: height,
			})
		}
		if i < messagesShown {
			m.Text = printableLines(text)
			m.Note = q.messageNote(lang, a)
			v.Messages = append(v.Messages, m)
		}
	}

	for _, speaker := range summary.Speakers {
		name := cmp.Or(speaker.Name, q.server.words.text(lang, "conversation.unnamed"))
		v.Lanes = append(v.Lanes, &lane{name, bars[speaker.Name], labelCounts(speaker, describe)})
	}
	return v
}

// limits returns the Brain's limits, or a warning if many answers are guesses: limits can state an
// accuracy, which does not hold for those.
func (q question) limits(lang string) string {
	var tally english.Tally
	for _, a := range q.table.answers {
		if a.Result != nil {
			tally.Add(a.Notices)
		}
	}

	if tally.Unreliable() {
		return q.server.words.text(lang, "conversation.guesses", tally.Guesses, tally.Answers)
	}
	return q.brain.About(lang).NotFor
}

// messageNote says why a message has no answer, or why its label is in doubt.
func (q question) messageNote(lang string, a csvask.Answer) string {
	if a.Result == nil {
		return q.server.refusal(lang, q.brain, a.Why)
	}
	if slices.Contains(a.Notices, english.Notice) {
		return q.server.words.text(lang, "conversation.guess")
	}
	if doubt := viewAnswer(q.brain, a.Result, lang).Doubt; doubt != "" {
		return q.server.words.text(lang, "question."+doubt)
	}
	return ""
}

// A labelStyle returns the colour and the name of a label, which is empty for no answer.
type labelStyle func(label string) (tone, name string)

func (q question) labelStyle(lang string) labelStyle {
	words, labels := q.brain.About(lang), q.brain.Manifest().Answer.Labels
	return func(label string) (tone, name string) {
		if label == "" {
			return "none", q.server.words.text(lang, "conversation.not-scored")
		}
		return strconv.Itoa(slices.Index(labels, label) % tones), words.Named(label)
	}
}

func labelCounts(speaker *dialogue.Speaker, describe labelStyle) (counts []labelCount) {
	add := func(label string, count int) {
		tone, name := describe(label)
		counts = append(counts, labelCount{tone, name, count})
	}

	for _, label := range speaker.Ranked() {
		add(label, speaker.Labels[label])
	}
	if speaker.NotScored > 0 {
		add("", speaker.NotScored)
	}
	return counts
}

// printableLines is like [abi.Printable] for the start of a message, but keeps its line breaks.
func printableLines(text string) string {
	if len(text) > messageBytesShown {
		text = strings.ToValidUTF8(text[:messageBytesShown], "") + "…"
	}

	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = abi.Printable(line, 2*messageBytesShown)
	}
	return strings.Join(lines, "\n")
}
