package gateway

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// noticesQuoted is the number of notices that the warning about a table quotes.
const noticesQuoted = 5

// warn sets the sheet's warnings from the absent columns and the notices of its rows.
//
// It quotes one notice for each input and cause, so that a column with many gaps does not hide an
// unknown category in another.
func (s *Sheet) warn(absent []string) {
	if len(absent) > 0 {
		advice := "add it if the values are known"
		if len(s.Ignored) > 0 {
			advice = "add it, or rename one of the unused columns " + ingest.List(s.Ignored)
		}
		s.Warnings = append(s.Warnings, fmt.Sprintf("the table has no column for %s, which the Brain "+
			"reads; %s", ingest.List(absent), advice))
	}
	var quoted []string
	seen, count := make(map[[2]string]bool), 0
	for _, row := range s.Rows {
		if row.Result == nil || len(row.Notices) == 0 {
			continue
		}
		count++
		for _, notice := range row.Notices {
			// A notice has the form "INPUT is VALUE, CAUSE", and the causes end in different words.
			input, _, found := strings.Cut(notice, " is ")
			key := [2]string{input, notice[strings.LastIndex(notice, " ")+1:]}
			if !found || strings.Contains(notice, " missing, ") {
				key[0] = ""
			}
			if !seen[key] && len(quoted) < noticesQuoted {
				seen[key], quoted = true, append(quoted, notice)
			}
		}
	}
	if count > 0 {
		s.Warnings = append(s.Warnings, fmt.Sprintf("%d of %d rows have notices, such as: %s", count,
			len(s.Rows), strings.Join(quoted, "; ")))
	}
}
