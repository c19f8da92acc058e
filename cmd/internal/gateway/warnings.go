package gateway

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/wording"
)

// noticesQuoted is the number of notices that the warning about a table quotes.
const noticesQuoted = 5

// A noticeSummary quotes one notice for each input and cause, so that a column with many gaps does
// not hide an unknown category in another.
type noticeSummary struct {
	// rows counts the rows with notices.
	rows int
	// open counts those whose label the error could have changed.
	open   int
	quoted []string
	seen   []wording.Topic
}

func (n *noticeSummary) add(r *client.Result) {
	n.rows += min(len(r.Notices), 1)
	if r.Precision.LabelNotice() != "" {
		n.open++
	}

	for _, notice := range r.Notices {
		topic := wording.TopicOf(notice)
		if !slices.Contains(n.seen, topic) && len(n.quoted) < noticesQuoted {
			n.seen = append(n.seen, topic)
			n.quoted = append(n.quoted, notice)
		}
	}
}

// NoticeSummary describes the notices of the rows in one line, or returns "".
func (s *Sheet) NoticeSummary() string {
	if s.notices.rows == 0 {
		return ""
	}

	summary := fmt.Sprintf("%d of %d rows have notices, such as: %s", s.notices.rows, s.rows,
		strings.Join(s.notices.quoted, "; "))
	if s.notices.open > 0 {
		summary += fmt.Sprintf("; the label is not settled in %d of them", s.notices.open)
	}
	return summary
}

// warn sets the sheet's warnings from the absent columns and the notices of its rows.
func (s *Sheet) warn(absent []string) {
	if len(absent) > 0 {
		advice := "add it if the values are known"
		if len(s.Ignored) > 0 {
			advice = "add it, or rename one of the unused columns " + ingest.List(s.Ignored)
		}
		s.Warnings = append(s.Warnings, fmt.Sprintf("the table has no column for %s, which the Brain "+
			"reads; %s", ingest.List(absent), advice))
	}
	if summary := s.NoticeSummary(); summary != "" {
		s.Warnings = append(s.Warnings, summary)
	}
}

// readingWarnings names the lines and sheets of a table that were not read as rows. A caller that
// has read the table itself has already shown them.
func (t *Table) readingWarnings(table *client.Rows) []string {
	if t.Read != nil {
		return nil
	}

	warnings := slices.Clone(table.Warnings)
	if len(table.Sheets) > 1 && t.Options.Sheet == "" {
		warnings = append(warnings, fmt.Sprintf("of the sheets %s, only %.80q was read",
			ingest.List(table.Sheets), table.Sheet))
	}
	return warnings
}
