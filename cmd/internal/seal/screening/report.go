package screening

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// AnswerLine returns the answer for a row, followed by its key and the other cells.
func AnswerLine(s *client.Screening, a *client.ListAnswer, kept []client.KeptCell) string {
	var cells []client.KeptCell
	for i, text := range a.Key[:min(len(a.Key), len(s.Keys))] {
		cells = append(cells, client.KeptCell{Column: s.Keys[i].Column, Text: text})
	}

	line := strings.Join(DescribeAnswer(s, a), " | ")
	if a.Reason != "" && a.Reason != client.ReasonInvalidKey { // Many rows share such a cause.
		line = string(a.Status) + ": " + strings.ReplaceAll(a.Reason, "_", " ")
	}

	line += display.KeptCells(append(cells, kept...)) + "\n"
	if a.Line == 0 {
		return line
	}
	return display.RowName(a.Line, "") + ": " + line
}

// DescribeAnswer is like [client.ListInfo.Describe], and adds the similarity of alike entries.
func DescribeAnswer(s *client.Screening, a *client.ListAnswer) []string {
	lines := s.Describe(a)
	for i, entry := range a.Entries {
		if entry.Status == client.Alike && entry.Name != "" {
			lines[i] += fmt.Sprintf(" (similarity %d)", entry.Similarity)
		}
	}
	return lines
}

// TallyLine counts the answers of each status.
func TallyLine(s *client.Screening) string {
	parts := []string{fmt.Sprintf("%d %s", s.Count(client.Listed), client.Listed)}
	for _, status := range []client.ListStatus{client.Alike, client.NotListed, client.NotAsked} {
		if n := s.Count(status); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, status))
		}
	}

	line := display.Counted(len(s.Answers), "key") + ": " + strings.Join(parts, ", ")
	open := 0
	doubtful := 0
	for i := range s.Answers {
		if s.Answers[i].MayBeListed {
			open++
		}
		if s.Answers[i].Caveat != "" {
			doubtful++
		}
	}

	if doubtful > 0 {
		line += fmt.Sprintf("; notes cast doubt on %d of those not listed", doubtful)
	}
	if open > 0 {
		line += fmt.Sprintf("; %d of those that are alike may be listed", open)
	}
	return line
}

// Notes describes the basis and the cost of the answers.
func Notes(s *client.Screening, verbose bool) []string {
	notes := []string{fmt.Sprintf("edition %d of %s, signed by %s", s.Edition, s.Date, s.Author)}
	if s.Count(client.NotListed) > 0 || verbose {
		var rules []string
		for _, k := range s.Keys {
			rules = append(rules, fmt.Sprintf("%s by the rule %q", k.Column, k.Rule))
		}
		if s.Threshold > 0 {
			rules = append(rules, fmt.Sprintf("with the threshold %d", s.Threshold))
		}
		notes = append(notes, "compared "+strings.Join(rules, ", "))
	}

	if s.Alone != "" {
		notes = append(notes, "only one node checked the table: "+display.Plain(s.Alone))
	}

	if s.Cost.Price != "" {
		note := fmt.Sprintf("%s cost %s units, paid by %s", display.Counted(s.Questions, "question"),
			display.Plain(s.Cost.Price), s.Cost.Payer)
		if s.Cost.Receipt != nil {
			note += fmt.Sprintf(": receipt %d", *s.Cost.Receipt)
		}
		notes = append(notes, note)
	}

	if s.Cost.Lost > 0 {
		notes = append(notes, display.LostReplies(s.Cost))
	}

	if s.Way != "" && (verbose || len(s.Answers) > 1) {
		way := "fetched rows privately"
		if s.Way == client.LibraryDownloaded {
			way = "searched the table on this machine"
		}
		notes = append(notes, fmt.Sprintf("spent %s of the quota; %s; sent %s, received %s",
			display.Counted(s.Questions, "question"), way, display.Kilobytes(s.Traffic.Sent),
			display.Kilobytes(s.Traffic.Received)))
	}

	return notes
}
