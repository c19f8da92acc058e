package ask

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/english"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A tableRun is the state of a table that is being asked.
type tableRun struct {
	*cli.Env

	brain *client.Brain
	table *input.Table
	flags *askFlags
	// selection has the rows that --row names, or all.
	selection gateway.Table
	// progress counts the rows so far, including those that an earlier run has written.
	progress output.Progress
	// earlierRows counts the rows of earlier runs, and earlier is their cost.
	earlierRows int
	earlier     typed.Amount
	// gap is the first row that was not asked although a later one was, and its position. gaps counts
	// such rows.
	gap     csvask.Answer
	gapAt   int
	gaps    int
	answers answerSink
	// guesses counts the answers of this run.
	guesses english.Tally
	// file is that of --out, or nil.
	file *output.File
}

// An answerSink takes the answers to a table in order.
type answerSink interface {
	add(answers []csvask.Answer) error
	// finish ends the output. complete reports that the table has no further rows.
	finish(complete bool) error
}

// askTable asks about the rows of a table that --row names, or all. Without --csv or --out, the
// answer to a single selected row is printed as that to a request.
func askTable(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, table *input.Table,
	f *askFlags,
) (err error) {
	t := &tableRun{Env: env, brain: brain, table: table, flags: f}
	t.selection = gateway.Table{
		Name: f.ref, Module: brain.Module().String(), Read: table.Rows, Count: table.Len(),
		Options: f.rows.RowOptions,
	}

	t.selection.Controls, err = readControls(ctx, f.controls)
	if err != nil {
		return err
	}

	if f.row != "" {
		first, last, err := input.RowRange(f.row)
		if err == nil && last > table.Len() {
			err = cmp.Or(table.Err(),
				usage.Errorf("--row %s is out of range: the table has the rows 1 to %d",
					f.row, table.Len()))
		}
		if err != nil {
			return err
		}

		t.selection.First = first - 1
		t.selection.Count = last - first + 1
	}

	one := t.selection.Count == 1 && f.controls == nil
	switch {
	case one && (f.why || f.row != "") && f.out == "" && (f.sheet == "" || f.detach):
		row, err := t.rowAt(0)
		if err = cmp.Or(err, row.Err); err != nil {
			return usage.Wrap(err)
		}
		if err := env.NoticeTable(table.Rows); err != nil {
			return err
		}
		return askOnce(ctx, env, conn, brain, input.Source{Bytes: row.Request, Notices: row.Notices}, f)
	case f.detach:
		return usage.Errorf("--detach takes one request, not several rows")
	case f.why && !brain.Sealed():
		return usage.Errorf("--why takes one request, not %d; choose one with --row", t.selection.Count)
	}

	if err := errors.Join(env.ShowPublicFields(conn, brain), env.NoticeTable(table.Rows)); err != nil {
		return err
	}
	return t.run(ctx, conn)
}

// rowAt returns a selected row by its position.
func (t *tableRun) rowAt(position int) (row client.Row, err error) {
	rest := gateway.Table{First: t.selection.First + position, Count: 1}
	for row, err = range rest.Selected(t.table.Rows) {
		break
	}
	return row, err
}

func (t *tableRun) run(ctx context.Context, conn *cli.Conn) (err error) {
	f := t.flags
	job := t.selection
	if f.out != "" {
		t.file, err = t.openOutput(ctx, conn)
		if err != nil {
			return err
		}
		t.answers, t.progress, job.Journal = fileSink{t.file}, t.file.Progress(), t.file.ID()
	} else if t.answers, err = t.newPrinter(ctx); err != nil {
		return err
	}

	if readsConversations(t.brain) {
		t.answers = newConversationSink(t)
	}

	earlier := t.progress.Rows
	t.earlierRows, t.earlier = earlier, t.progress.Cost
	job.First, job.Count = job.First+earlier, job.Count-earlier
	sheet := new(gateway.Sheet)
	err = t.table.Err()
	if job.Count > 0 {
		sheet, err = t.ask(ctx, conn, job, earlier, t.add)
	}

	if t.progress.Rows >= t.selection.Count && f.row != "" {
		err = nil // A later error of the text is beyond the selection.
	}
	if err == nil && t.file != nil {
		err = t.askCorrected(ctx, conn)
	}

	if sheet != nil {
		return t.finish(sheet, err)
	} else if t.file != nil {
		err = errors.Join(err, t.file.Close(false))
	}
	return err
}

// askCorrected asks about the refused rows of the output that have changed in the input.
func (t *tableRun) askCorrected(ctx context.Context, conn *cli.Conn) error {
	count, corrected := t.file.Corrections()
	if count == 0 {
		return nil
	}
	if err := t.NoticeLine("asking about " + display.Counted(count, "corrected row")); err != nil {
		return err
	}

	job := t.selection
	job.First, job.Count, job.Journal = t.file.Progress().Corrected, count, t.file.CorrectionsID()
	job.Subset = func(yield func(client.Row, error) bool) {
		i := 0
		left := count
		for row, err := range t.selection.Selected(t.table.Rows) {
			if corrected(i) || err != nil {
				left--
				if !yield(row, err) || left == 0 {
					return
				}
			}
			i++
		}
	}

	sheet, err := t.ask(ctx, conn, job, 0, func(answers []csvask.Answer) error {
		err := t.file.Correct(answers)
		t.progress = t.file.Progress()
		return err
	})

	if sheet != nil {
		err = errors.Join(err, t.NoticeLine(sheet.NoticeSummary()))
	}
	if err != nil {
		return fmt.Errorf("ask about the corrected rows: %w", err)
	}
	return nil
}

// ask passes the answers of a job to add. The progress bar begins at the earlier rows.
func (t *tableRun) ask(
	ctx context.Context, conn *cli.Conn, job gateway.Table, earlier int,
	add func([]csvask.Answer) error,
) (*gateway.Sheet, error) {
	f, total, terminal := t.flags, earlier+job.Count, cli.IsTerminal(t.Err)
	if terminal {
		if err := t.suggestTogether(ctx); err != nil {
			return nil, err
		}
	}

	ctx, stop := cli.WithHangup(ctx)
	defer stop()

	work := ctx
	if t.brain.HasBlocks() || f.rows.Together || f.out != "" {
		work, stop = cli.SecondInterrupt(ctx, func() {
			fmt.Fprintln(t.Err, "\nfinishing the current rows, which count once they are sent; "+
				"interrupt again to stop now")
		})
		defer stop()
	}

	conn.Progress.Expect(t.Env, t.brain)
	conn.Progress.BeginTable(t.Env, earlier, total, f.out != "")
	job.Stop = ctx.Done()
	if t.file != nil {
		job.JournalDir = t.file.JournalDir()
	}

	job.OnAsked = func(done, _ int) { conn.Progress.Rows(earlier+done, total) }
	job.OnBlocks = func(done, _ int, status string) {
		conn.Progress.Blocks(earlier+done, total, status)
	}
	job.OnRows = func(rows []gateway.Row) error {
		if f.out == "" {
			conn.Progress.Done()
		}

		answers := make([]csvask.Answer, len(rows))
		for i, row := range rows {
			answers[i] = row.Answer
		}

		err := add(answers)
		conn.Progress.Paid(t.progress.Cost, len(rows))
		return err
	}

	sheet, err := conn.Gateway.Rows(work, job)
	conn.Progress.Rows(0, 0)
	if errors.Is(err, client.ErrPrice) && !terminal {
		err = errors.Join(err, t.suggestTogether(ctx))
	}
	return sheet, err
}

// add passes the next rows to the sink, and counts them if it takes them.
func (t *tableRun) add(answers []csvask.Answer) error {
	if err := t.answers.add(answers); err != nil {
		return err
	}
	for i, a := range answers {
		if a.Result != nil {
			t.guesses.Add(a.Notices)
		}
		if !errors.Is(a.Why, client.ErrNotAsked) {
			t.progress.Add(answers[i : i+1])
		} else if t.gaps++; t.gaps == 1 {
			t.gap, t.gapAt = a, t.progress.Rows
		}
	}
	return nil
}

// suggestTogether prints a notice if --together would make a long table much faster and cheaper.
func (t *tableRun) suggestTogether(ctx context.Context) error {
	const long = 20
	if t.flags.rows.Together || t.brain.Sealed() {
		return nil
	}

	valid := 0
	for row, err := range t.selection.Selected(t.table.Rows) {
		if err != nil || row.Err != nil {
			continue
		}

		valid++
		if valid < long {
			continue
		}
		if places, err := t.brain.Places(ctx, row.Request); err == nil && places > 1 {
			return t.NoticeLine(fmt.Sprintf("with --together, one task and one price would answer up to %d "+
				"rows", places))
		}

		break
	}

	return nil
}

// finish ends the output and prints the notices of a table, also if err has ended it early.
func (t *tableRun) finish(sheet *gateway.Sheet, err error) error {
	f := t.flags
	p := t.progress
	total := t.selection.Count
	if err != nil && p.Rows < total {
		err = t.explainRest(err)
	}

	err = errors.Join(t.answers.finish(err == nil), err)
	if f.out != "" {
		p.FirstError = t.file.Progress().FirstError // Corrections change it.
		err = errors.Join(err, t.NoticeLine(sheet.NoticeSummary()), t.reportOutput(sheet.Unwritten))
		sheet.Charged = ""
		if p.Declined > 0 && p.Lost == 0 {
			sheet.Charged = p.Cost.String()
		}
	}

	if t.brain.Sealed() && p.Rows > p.Refused {
		if !t.wasFinished() {
			err = errors.Join(err, t.NoticeLine(protocolsText(protocolsOf(p), t.brain.GarbledBytes())))
		}
		if t.flags.LimitKeyUse && !t.wasFinished() {
			err = errors.Join(err, t.NoticeLine("no key has decrypted more than 4,096 scores in this run"))
		}
		err = errors.Join(err, t.NoticeLine("answered by "+modelName(t.brain)))
	}

	if p.Controls > 0 && !errors.Is(err, client.ErrVerification) {
		err = errors.Join(err, t.NoticeLine(controlsText(p)))
	}

	if p.Cost > 0 {
		text := costText(p, sheet.Charged)
		if t.earlier > 0 {
			text = "with the earlier runs, " + text
		}
		err = errors.Join(err, t.NoticeLine(text))
	}
	if err == nil && f.outDir != "" && !t.JSON {
		err = t.Printf("%s\n", f.out)
	}

	switch {
	case err != nil:
		return err
	case p.Refused == p.Rows && p.Rows > 0:
		return usage.Errorf("all %d rows were rejected; first error: %s", p.Rows,
			display.Plain(p.FirstError))
	case p.Refused > 0 && !f.rows.Strict && !readsConversations(t.brain): // Its summary counts them.
		text := fmt.Sprintf("no answer for %d of %d rows", p.Refused, p.Rows)
		if f.out != "" {
			text += "; first error: " + display.Plain(p.FirstError)
		}
		err = t.NoticeLine(text)
	}

	return errors.Join(err, t.NoticeLine(t.limits()), f.rows.Unanswered(p.Refused, p.Rows))
}

// explainRest adds the first row without an answer to the error that ended the table, and says how
// to continue.
func (t *tableRun) explainRest(err error) error {
	total := t.selection.Count
	at := t.progress.Rows
	row := t.gap.Row
	if t.gaps > 0 {
		at = t.gapAt
	} else if row, _ = t.rowAt(at); row.Line == 0 {
		return err // The text has an error there, which names its place.
	}

	err = fmt.Errorf("%s: %w", display.RowName(row.Line, row.File), err)
	if t.brain.Sealed() {
		err = fmt.Errorf("%d of %d rows were not asked, from %w", total-t.progress.Rows, total, err)
	}

	first := t.selection.First + at + 1
	advice := fmt.Sprintf("to ask about the remaining rows, use --row %d-%d", first,
		t.selection.First+total)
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
	case t.gaps > 0:
		advice += "; some of them have answers already, and would be paid for again"
	case errors.Is(err, client.ErrUnreachable) && t.brain.Price() != "":
		advice += fmt.Sprintf("; the task or block from row %d on may be paid already", first)
	}

	return errors.Join(err, t.NoticeLine(advice))
}

// controlsText describes the controls that a table has passed, and the change that they can miss.
func controlsText(p output.Progress) string {
	text := display.Counted(p.Controls, "control") + " got the earlier scores"
	if p.DistinctControls == 0 { // The checkpoints of older releases lack the count.
		return text + "; some may be repeats"
	}

	percent := math.Ceil(1000*audit.UnnoticedShare(p.DistinctControls)) / 10
	return fmt.Sprintf(
		"%s; with %s among them, a change in up to %.1f %% of the rows could have gone "+
			"unnoticed, at 95 %% confidence", text, display.Counted(p.DistinctControls, "distinct row"),
		percent)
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

// askFile asks about the table in a file.
func askFile(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, r input.Source,
	f *askFlags,
) error {
	conn.Progress.Step("read the table")
	f.rows.AllowEmpty = f.out != ""
	table, err := input.ReadTable(ctx, brain, r, input.Options{
		Rows: f.rows.RowOptions, Range: f.row, Keep: f.keep, KeepTypes: f.keepTypes,
		ToFile: f.out != "", Hash: f.outDir != "", Chats: readsConversations(brain),
	})
	conn.Progress.Done()
	if err != nil {
		return err
	}

	for _, line := range table.Notices() {
		err = errors.Join(err, env.NoticeLine(line))
	}

	return errors.Join(err, askTable(ctx, env, conn, brain, table, f))
}
