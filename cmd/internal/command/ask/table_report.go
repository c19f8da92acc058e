package ask

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
	"github.com/cerberus-host/cerberus/cmd/internal/table/scoring"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// finish ends the output and prints the notices of a table, also if err has ended it early.
func (t *tableRun) finish(sink scoring.Sink, sheet *gateway.Sheet, err error) error {
	p := t.Progress
	if err != nil && p.Rows < t.Selection.Count {
		err = t.explainRest(err)
	}
	err = errors.Join(sink.Finish(err == nil), err)

	notice := func(text string) { err = errors.Join(err, t.env.NoticeLine(text)) }
	charged := sheet.Charged
	if t.File != nil {
		p.FirstError = t.File.Progress().FirstError // Corrections change it.
		notice(sheet.NoticeSummary())
		err = errors.Join(err, t.reportOutput(sheet.Unwritten))

		// The sheet knows only the cost of this run.
		charged = ""
		if p.Declined > 0 && p.Lost == 0 {
			charged = p.Cost.String()
		}
	}

	if parts := t.Brain.ClientOnly(); parts != nil && p.Rows > p.Refused {
		notice(clientOnlyNotice + display.ClientOnly(parts))
	}

	if t.Brain.Sealed() && p.Rows > p.Refused {
		if !t.WasFinished() {
			notice(protocolsText(t.Protocols(), t.Brain.GarbledBytes()))
		}
		if t.flags.LimitKeyUse && !t.WasFinished() {
			notice("no key has decrypted more than 4,096 scores in this run")
		}
		if len(t.flags.Signers) == 0 && !t.flags.OneNode && len(t.Brain.Seal().Members) > 1 &&
			!t.WasFinished() {
			notice(gateway.SignerAdvice)
		}
		notice("answered by " + modelName(t.Brain))
	}

	if p.Controls > 0 && !errors.Is(err, client.ErrVerification) {
		notice(controlsText(p))
	}
	if p.Cost > 0 {
		text := costText(p, charged)
		if t.Earlier.Cost > 0 {
			text = "with the earlier runs, " + text
		}
		notice(text)
	}

	if err == nil && t.flags.outDir != "" && !t.env.JSON {
		err = t.env.Printf("%s\n", t.Path)
	}
	if err != nil {
		return err
	}
	return t.reportRefusals(p)
}

// reportRefusals ends the notices of a complete table. It returns an error if no row has an answer,
// or if one lacks it under --strict.
func (t *tableRun) reportRefusals(p output.Progress) error {
	if p.Refused == p.Rows && p.Rows > 0 {
		return usage.Errorf("all %d rows were rejected; first error: %s", p.Rows,
			display.Plain(p.FirstError))
	}

	// The summary of a conversation has counted the refusals already.
	var err error
	if p.Refused > 0 && !t.flags.rows.Strict && !input.ReadsConversations(t.Brain) {
		text := fmt.Sprintf("no answer for %d of %d rows", p.Refused, p.Rows)
		if t.File != nil {
			text += "; first error: " + display.Plain(p.FirstError)
		}
		err = t.env.NoticeLine(text)
	}

	return errors.Join(err, t.env.NoticeLine(t.limits()), t.flags.rows.Unanswered(p.Refused, p.Rows))
}

// explainRest adds the first row without an answer to the error that ended the table, and says how
// to continue.
func (t *tableRun) explainRest(err error) error {
	row, at, ok := t.FirstMissing()
	if !ok {
		return err // The text has an error there, which names its place.
	}

	total := t.Selection.Count
	err = fmt.Errorf("%s: %w", display.RowName(row.Line, row.File), err)
	if t.Brain.Sealed() {
		err = fmt.Errorf("%d of %d rows were not asked, from %w", total-t.Progress.Rows, total, err)
	}

	first := t.Selection.First + at + 1
	advice := fmt.Sprintf("to ask about the remaining rows, use --row %d-%d", first,
		t.Selection.First+total)
	switch {
	case t.flags.out != "" && errors.Is(err, client.ErrPrice):
		advice = "once you accept the price, the same " + t.flags.outFlag() + " continues the table"
	case t.flags.controls != nil && errors.Is(err, client.ErrVerification):
		advice = "if the known scores were wrong, correct them and keep the same --out, which pays for " +
			"no row twice; otherwise contact the vendor before you ask again"
	case t.flags.controls != nil && errors.Is(err, client.ErrUsage):
		return err
	case t.flags.out != "":
		advice = "the same command continues the table, and pays for no row twice"
	case at == 0 || row.File != "":
		return err
	case t.HasGaps():
		advice += "; some of them have answers already, and would be paid for again"
	case errors.Is(err, client.ErrUnreachable) && t.Brain.Price() != "":
		advice += fmt.Sprintf("; the task or block from row %d on may be paid already", first)
	}

	return errors.Join(err, t.env.NoticeLine(advice))
}

// reportOutput says how many rows the file of --out has, and how many further questions were sent.
func (t *tableRun) reportOutput(unwritten int) error {
	p := t.Progress
	if unwritten > 0 {
		text := "sent, but not yet in the output or its cost: " + display.Counted(unwritten, "question")
		if err := t.env.NoticeLine(text); err != nil {
			return err
		}
	}

	switch {
	case t.env.JSON:
	case t.Table.Err() != nil && p.Rows == t.Selection.Count && t.flags.row == "":
		return t.env.NoticeLine(fmt.Sprintf("%s has the %d rows before an error in the input; after its "+
			"repair, the same command continues", t.Path, p.Rows))
	case t.WasFinished():
		return t.env.NoticeLine(fmt.Sprintf("%s already has all %d rows; nothing was asked or paid",
			t.Path, p.Rows))
	default:
		return t.env.NoticeLine(fmt.Sprintf("%s has %d of %d rows", t.Path, p.Rows, t.Selection.Count))
	}

	report := map[string]any{
		"out": t.Path, "rows": p.Rows, "total": t.Selection.Count, "refused": p.Refused,
		"price": p.Cost.String(), "lost": p.Lost, "controls": p.Controls, "unwritten": unwritten,
		"version": t.Brain.Manifest().Version, "module": t.Brain.Module(),
		"distinct_controls": p.DistinctControls, "earlier_rows": t.Earlier.Rows,
	}
	if t.Brain.Sealed() {
		report["renews_keys"] = t.Brain.RenewsKeys()
		report["protocols"] = t.Protocols()
	}
	return json.NewEncoder(t.env.Out).Encode(report)
}

// controlsText describes the controls that a table has passed, and the change that they can miss.
func controlsText(p output.Progress) string {
	text := display.Counted(p.Controls, "control") + " got the earlier scores"
	if p.DistinctControls == 0 { // The checkpoints of older releases lack the count.
		return text + "; some may be repeats"
	}

	percent := math.Ceil(1000*audit.UnnoticedShare(p.DistinctControls)) / 10
	return fmt.Sprintf("%s; with %s among them, a change in up to %.1f %% of the rows could have "+
		"gone unnoticed, at 95 %% confidence",
		text, display.Counted(p.DistinctControls, "distinct row"), percent)
}

// costText describes the total cost of a table. charged, if not empty, replaces their sum.
func costText(p output.Progress, charged string) string {
	answered := p.Rows - p.Refused
	if charged != "" {
		return fmt.Sprintf("%d answers and the rows that the Brain refused cost %s units", answered,
			charged)
	}

	text := display.Counted(answered, "answer")
	if p.Controls > 0 {
		text += " and " + display.Counted(p.Controls, "control")
	}

	text += fmt.Sprintf(" cost %s units", p.Cost)
	if p.Lost > 0 {
		text += ": " + display.LostReplies(client.Cost{Lost: p.Lost})
	}
	return text
}

// protocolsText describes the protocols of a table, whose garbled answers each have rowBytes.
func protocolsText(used gateway.Protocols, rowBytes int) string {
	var parts []string
	if used.CKKS > 0 {
		parts = append(parts, "CKKS for "+display.Counted(used.CKKS, "row"))
	}
	if used.Garbled > 0 {
		parts = append(parts, fmt.Sprintf("garbled (experimental) for %s, %s downloaded",
			display.Counted(used.Garbled, "row"), display.Megabytes(int64(used.Garbled)*int64(rowBytes))))
	}
	return "protocol: " + strings.Join(parts, "; ")
}
