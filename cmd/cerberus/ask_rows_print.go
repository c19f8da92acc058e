package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// noticeLine writes a line to standard error, unless it is empty or --quiet is set.
func (g *globals) noticeLine(text string) error {
	if g.quiet || text == "" {
		return nil
	}
	if _, err := fmt.Fprintln(g.err, display.Plain(text)); err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}

// noticeTable says how a table was read, and which of its columns the Brain does not get.
func (g *globals) noticeTable(table *client.Rows) error {
	var lines []string
	for _, warning := range table.Warnings {
		lines = append(lines, "warning: "+warning)
	}
	if table.Encoding != "" {
		lines = append(lines, encodingLine("the table", table.Encoding))
	}
	if len(table.Sheets) > 1 {
		lines = append(lines, fmt.Sprintf("read the sheet %q; --sheet chooses among %s", table.Sheet,
			ingest.List(table.Sheets)))
	}
	if table.Hidden > 0 {
		lines = append(lines, fmt.Sprintf("rows that the sheet hides are included: %d", table.Hidden))
	}
	if table.Fractions != nil {
		lines = append(lines, "percentages are read as fractions, 12.5% as 0.125, in: "+
			strings.Join(table.Fractions, ", "))
	}
	unnamed := func(name string) bool { return name == "" }
	if named := slices.DeleteFunc(slices.Clone(table.Ignored), unnamed); len(named) > 0 {
		lines = append(lines, "columns that stay on this machine: "+strings.Join(named, ", "))
	}
	if len(table.Unassigned) > 0 {
		lines = append(lines, "fields without a column: "+ingest.List(table.Unassigned)+
			"; assign one with --column FIELD=COLUMN, or every row is answered without them")
	}
	for _, line := range lines {
		if err := g.noticeLine(line); err != nil {
			return err
		}
	}
	return nil
}

func encodingLine(what, encoding string) string {
	return fmt.Sprintf("read %s as %s; if characters look wrong, set --encoding", what, encoding)
}

// limitsLine returns the first sentence of a Brain's limits of use, or "".
func limitsLine(brain *client.Brain) string {
	text := gateway.NotFor(brain, userLanguage())
	for _, end := range []string{". ", "。"} {
		if at := strings.Index(text, end); at >= 0 {
			text = text[:at+len(end)]
		}
	}
	return display.Plain(strings.TrimSpace(text))
}

// noticeLimits writes to standard error which values a request lacked, and the Brain's limits.
func (g *globals) noticeLimits(brain *client.Brain, r *client.Result) error {
	if r.NotGiven != nil {
		if err := g.noticeLine(r.NotGiven.String()); err != nil {
			return err
		}
	}
	return g.noticeLine(answerLimits(brain, r))
}

// noticeRows prints the notices about rows whose answers went into a spreadsheet.
func (g *globals) noticeRows(answers []csvask.Answer) error {
	for _, a := range answers {
		if a.Result == nil || len(a.Notices) == 0 {
			continue
		}
		err := g.noticeLine(display.RowName(a.Line, a.File) + ": " + strings.Join(a.Notices, "; "))
		if err != nil {
			return err
		}
	}
	return nil
}

// printRow prints the answer to a row in a line.
func (g *globals) printRow(brain *client.Brain, a csvask.Answer) error {
	if g.json {
		line, err := json.Marshal(a)
		if err != nil {
			return fmt.Errorf("write output: %w", err)
		}
		return g.printf("%s\n", line)
	}
	row := display.RowName(a.Line, a.File)
	if a.Refused != "" {
		reason := strings.TrimPrefix(a.Refused, client.ErrRefused.Error()+": ")
		return g.printf("%s: refused: %s%s\n", row, display.Plain(reason), display.KeptCells(a.Kept))
	}
	name := ""
	if a.LabelName != "" {
		name = " (" + display.Plain(a.LabelName) + ")"
	}
	text, checked := answerText(brain, a.Result, name), a.Attestation.String()
	if a.Reasons != nil {
		text += mainReasons(a.Result)
	}
	if note := a.Precision.LabelNotice(); note != "" {
		checked += "; " + note
	}
	if a.NotGiven != nil && g.terminal() {
		checked += "  " + a.NotGiven.String()
	} else if a.NotGiven != nil { // Scripts expect the line to end with the attestation.
		if err := g.noticeLine(row + ": " + a.NotGiven.String()); err != nil {
			return err
		}
	}
	return g.printf("%s: %s  attestation: %s%s\n%s", row, display.Plain(text),
		checked, display.KeptCells(a.Kept), resultNotices(a.Result))
}
