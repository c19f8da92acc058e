package ask

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/table/scoring"
	"github.com/cerberus-host/cerberus/internal/dialogue"
)

// The widths of a speaker's name and of a message in a line of output, in characters.
const speakerShown, messageShown = 20, 60

// A conversationSink adds a summary by speaker to the output of a table. If the output is for
// people, it also prints the messages itself.
type conversationSink struct {
	run *tableRun
	env *cli.Env

	// next is the sink for CSV, JSON or a file, or nil.
	next scoring.Sink
	// speakerColumn and textColumn are -1 if the table has no such column.
	speakerColumn, textColumn int
	speakerWidth              int
	summary                   dialogue.Summary
	// checks has the different attestations of the answers.
	checks []string
}

// newConversationSink wraps a sink, or replaces it if it prints lines for people.
func newConversationSink(t *tableRun, sink scoring.Sink) *conversationSink {
	s := &conversationSink{run: t, env: t.env, speakerColumn: dialogue.FindSpeaker(t.Table.Columns)}
	s.summary.Speakers = []*dialogue.Speaker{}
	s.textColumn = slices.IndexFunc(t.Table.Columns, func(name string) bool {
		return !slices.Contains(t.Table.Ignored, name) && name != "label"
	})
	if t.env.JSON || t.flags.sheet != "" || t.flags.out != "" {
		s.next = sink
	}

	for _, row := range t.Table.List {
		speaker := oneLine(cellOf(row, s.speakerColumn), speakerShown)
		s.speakerWidth = max(s.speakerWidth, len([]rune(speaker)))
	}
	return s
}

func cellOf(row client.Row, column int) string {
	if column < 0 || column >= len(row.Cells) {
		return ""
	}
	return row.Cells[column]
}

// oneLine returns a text as one printable line of at most width characters.
func oneLine(text string, width int) string {
	line := []rune(display.Plain(strings.Join(strings.Fields(text), " ")))
	if len(line) > width {
		return string(line[:width-1]) + "…"
	}
	return string(line)
}

func (s *conversationSink) Add(answers []csvask.Answer) error {
	if s.next != nil {
		if err := s.next.Add(answers); err != nil {
			return err
		}
	}

	for _, a := range answers {
		if errors.Is(a.Why, client.ErrNotAsked) {
			continue
		}

		label := ""
		if a.Result != nil {
			label = a.Answer.Label
			if check := a.Attestation.String(); !slices.Contains(s.checks, check) {
				s.checks = append(s.checks, check)
			}
		}
		s.summary.Add(cellOf(a.Row, s.speakerColumn), label)

		if s.next == nil {
			if err := s.printMessage(a); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *conversationSink) printMessage(a csvask.Answer) error {
	answer := "not scored"
	text := oneLine(cellOf(a.Row, s.textColumn), messageShown)
	if a.Result == nil {
		text += " (" + display.Plain(refusalCause(a)) + ")"
	} else if confidence, ok := a.Answer.Confidence(); ok {
		answer = fmt.Sprintf("%-8s %.2f", display.Plain(a.Answer.Label), confidence)
	} else {
		answer = display.Plain(a.Answer.Label)
	}
	if a.Result != nil && len(a.Notices) > 0 {
		text += " (" + display.Plain(strings.Join(a.Notices, "; ")) + ")"
	}

	place := fmt.Sprintf("%4d", a.Line)
	if a.File != "" {
		place = display.Plain(a.File)
	}
	speaker := oneLine(cellOf(a.Row, s.speakerColumn), speakerShown)
	return s.env.Printf("%s  %-*s  %-13s  %s\n", place, s.speakerWidth, speaker, answer, text)
}

// refusalCause returns the reason why a message has no answer, in the Brain's words if it gave
// some.
func refusalCause(a csvask.Answer) string {
	if p, ok := errors.AsType[client.Problem](a.Why); ok && p.Code == client.ProblemDeclined {
		return p.Values["reason"]
	}
	return a.Refused
}

// Finish prints the summary. It goes to standard error if standard output is CSV, or is reserved
// for the report of a file.
func (s *conversationSink) Finish(complete bool) error {
	if s.next != nil {
		if err := s.next.Finish(complete); err != nil {
			return err
		}
	}

	switch {
	case s.env.JSON && s.run.flags.sheet == "" && s.run.flags.out == "":
		s.summary.Warnings = s.run.Table.Warnings
		return json.NewEncoder(s.env.Out).Encode(s.summary)
	case len(s.checks) == 0:
		return nil
	case s.next == nil:
		return s.env.Printf("\n%s\n  computed on encrypted data; attestation: %s\n",
			strings.Join(s.summaryLines(), "\n"), strings.Join(s.checks, ", "))
	}

	var err error
	if s.run.Earlier.Rows > 0 {
		err = s.env.NoticeLine("this summary leaves out the messages of earlier runs")
	}
	for _, line := range s.summaryLines() {
		err = errors.Join(err, s.env.NoticeLine(line))
	}
	return err
}

// summaryLines returns a line such as "Ann: 5 messages: joy 3, neutral 1, not scored 1" for each
// speaker.
func (s *conversationSink) summaryLines() []string {
	var lines []string
	for _, speaker := range s.summary.Speakers {
		var counts []string
		for _, label := range speaker.Ranked() {
			counts = append(counts, fmt.Sprintf("%s %d", display.Plain(label), speaker.Labels[label]))
		}
		if speaker.NotScored > 0 {
			counts = append(counts, fmt.Sprintf("not scored %d", speaker.NotScored))
		}

		name := cmp.Or(oneLine(speaker.Name, messageShown), "without a name")
		messages := display.Counted(speaker.Messages, "message")
		lines = append(lines, fmt.Sprintf("%s: %s: %s", name, messages, strings.Join(counts, ", ")))
	}
	return lines
}
