package ask

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/table/scoring"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// askFile asks about the table in a file.
func askFile(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, r input.Source,
	f *askFlags,
) error {
	conn.Progress.Step("read the table")
	f.rows.AllowEmpty = f.out != ""
	table, err := input.ReadTable(ctx, brain, r, input.Options{
		Rows: f.rows.RowOptions, Range: f.row, Keep: f.keep, KeepTypes: f.keepTypes,
		ToFile: f.out != "", Hash: f.outDir != "", Chats: input.ReadsConversations(brain),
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

// askFiles asks about each of several files, as about the rows of a table.
func askFiles(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, args []string, f *askFlags,
) error {
	if f.row != "" || f.local {
		return usage.Errorf("--row and --local take one file, not %d", len(args))
	} else if f.out != "" {
		return usage.Errorf("%s takes one table, not %d; give each its own command and %[1]s",
			f.outFlag(), len(args))
	}

	names := make([]string, len(args))
	for i, arg := range args {
		names[i] = strings.TrimPrefix(arg, "@")
	}

	rows, err := brain.ReadFiles(names, func(name string) ([]byte, error) {
		r, err := input.ReadSource(env.In, []string{"@" + name})
		if err != nil {
			return nil, err
		}
		if r.IsTableFor(brain) {
			return nil, usage.Errorf("%s is a table: ask about one table at a time", display.Plain(name))
		}
		r.Bytes, err = decodeRequest(env, r, f.rows.Encoding)
		return r.Bytes, cmp.Or(err, noticeOneMessage(env, brain, r))
	}, f.rows.RowOptions)
	if err != nil {
		return err
	}

	table := &input.Table{Rows: rows, Name: "the files", Short: true}
	return askTable(ctx, env, conn, brain, table, f)
}

// A tableRun adds notices and progress to the state of a table that is being asked.
type tableRun struct {
	*scoring.Run

	env   *cli.Env
	conn  *cli.Conn
	flags *askFlags
}

// askTable asks about the rows of a table that --row names, or all. Without --csv or --out, the
// answer to a single selected row is printed as that to a request.
func askTable(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, table *input.Table,
	f *askFlags,
) error {
	run, err := scoring.New(ctx, brain, table, f.scoringOptions(env))
	if err != nil {
		return err
	}

	one := run.Selection.Count == 1 && f.controls == nil
	switch {
	case one && (f.why || f.row != "") && f.out == "" && (f.sheet == "" || f.detach):
		row, err := run.RowAt(0)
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
		return usage.Errorf("--why takes one request, not %d; choose one with --row", run.Selection.Count)
	}

	if err := errors.Join(env.ShowPublicFields(conn, brain), env.NoticeTable(table.Rows)); err != nil {
		return err
	}

	t := &tableRun{Run: run, env: env, conn: conn, flags: f}
	return t.askAll(ctx)
}

// askAll asks about the rows that have no answer yet, and then about the corrected ones.
func (t *tableRun) askAll(ctx context.Context) error {
	sink, err := t.openSink(ctx)
	if err != nil {
		return err
	}
	if input.ReadsConversations(t.Brain) {
		sink = newConversationSink(t, sink)
	}

	sheet := new(gateway.Sheet)
	err = t.Table.Err()
	if job := t.Remaining(sink); job.Count > 0 {
		sheet, err = t.ask(ctx, job, t.Earlier.Rows)
	}

	if t.Progress.Rows >= t.Selection.Count && t.flags.row != "" {
		err = nil // A later error of the text is beyond the selection.
	}
	if err == nil {
		err = t.askCorrected(ctx)
	}

	if sheet != nil {
		return t.finish(sink, sheet, err)
	}
	if t.File != nil {
		err = errors.Join(err, t.File.Close(false))
	}
	return err
}

// openSink returns the output that the flags choose. It says if that continues an earlier run.
func (t *tableRun) openSink(ctx context.Context) (scoring.Sink, error) {
	if t.flags.out == "" && t.flags.sheet == "" {
		return lineSink{env: t.env, brain: t.Brain}, nil
	}
	if t.flags.out == "" {
		return t.NewCSV(ctx, t.env.Out, func(answers []csvask.Answer) error {
			return noticeRows(t.env, answers)
		})
	}

	sink, err := t.OpenOutput(ctx, t.conn.Client)
	if err != nil {
		return nil, err
	}
	for _, warning := range t.File.Warnings() {
		fmt.Fprintln(t.env.Err, "warning:", display.Plain(warning))
	}
	if !t.Continues() {
		return sink, nil
	}

	text := fmt.Sprintf("%s has %d of %d rows; continuing", t.Path, t.Earlier.Rows, t.Selection.Count)
	if err := t.env.NoticeLine(text); err != nil {
		return nil, errors.Join(err, sink.Finish(false))
	}
	return sink, nil
}

// askCorrected asks about the refused rows of the output that have changed in the input.
func (t *tableRun) askCorrected(ctx context.Context) error {
	job, ok := t.Corrections()
	if !ok {
		return nil
	}

	text := "asking about " + display.Counted(job.Count, "corrected row")
	if err := t.env.NoticeLine(text); err != nil {
		return err
	}

	sheet, err := t.ask(ctx, job, 0)
	if sheet != nil {
		err = errors.Join(err, t.env.NoticeLine(sheet.NoticeSummary()))
	}
	if err != nil {
		return fmt.Errorf("ask about the corrected rows: %w", err)
	}
	return nil
}

// ask runs a job, and handles its interrupts. The progress bar begins at the earlier rows.
func (t *tableRun) ask(
	ctx context.Context, job gateway.Table, earlier int,
) (*gateway.Sheet, error) {
	job.OnSaving = func(s gateway.Saving) error { return t.env.NoticeLine(s.Text("--together")) }

	ctx, stop := cli.WithHangup(ctx)
	defer stop()
	job.Stop = ctx.Done()

	work := ctx
	if t.Brain.HasBlocks() || t.flags.rows.Together || t.File != nil {
		work, stop = cli.SecondInterrupt(ctx, func() {
			fmt.Fprintln(t.env.Err, "\nfinishing the current rows, which count once they are sent; "+
				"interrupt again to stop now")
		})
		defer stop()
	}

	t.showProgress(&job, earlier)
	sheet, err := t.conn.Gateway.Rows(work, job)
	t.conn.Progress.Rows(0, 0)
	return sheet, err
}

// showProgress begins the progress bar, and makes the job update it.
func (t *tableRun) showProgress(job *gateway.Table, earlier int) {
	progress := t.conn.Progress
	total := earlier + job.Count
	progress.Expect(t.env, t.Brain)
	progress.BeginTable(t.env, earlier, total, t.File != nil)

	job.OnAsked = func(done, _ int) { progress.Rows(earlier+done, total) }
	job.OnBlocks = func(done, _ int, status string) { progress.Blocks(earlier+done, total, status) }

	write := job.OnRows
	job.OnRows = func(rows []gateway.Row) error {
		if t.File == nil {
			progress.Done() // The answers may go to the same terminal.
		}

		err := write(rows)
		progress.Paid(t.Progress.Cost, len(rows))
		return err
	}
}
