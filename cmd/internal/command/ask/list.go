package ask

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/screening"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// askList asks a sealed list about one key, or screens a table.
func askList(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, args []string, r input.Source, f *askFlags,
) (err error) {
	ctx := c.Context()
	if err := refuseFlags(c, notForLists(), args[0], "a list", "Brains or libraries"); err != nil {
		return err
	}
	if f.out != "" || len(f.keep) > 0 {
		return usage.Errorf("%s is a list, which takes neither --out nor --keep; use --csv, and "+
			"--record DIR so that a second run pays only for new keys", display.Plain(args[0]))
	}

	if r.Parquet {
		r, err = input.LoadParquet(ctx, r, false)
	} else {
		r, err = r.Load()
	}
	if err != nil {
		return err
	}

	batch := gateway.Batch{
		Name: args[0], NoDownload: f.library.NoDownload, Threshold: f.list.threshold,
	}
	if f.list.record != "" {
		batch.Record, err = client.NewDirStore(f.list.record)
		if err != nil {
			return usage.Errorf("--record: %w", err)
		}
	}

	batch.List, err = conn.Gateway.OpenList(ctx, batch)
	if err != nil {
		return fmt.Errorf("%s: %w", client.NotAsked, err)
	}

	options := screening.KeyOptions{Rows: f.rows.RowOptions, Range: f.row, Lines: f.list.lines}
	options.Rows.NoHeader = f.list.noHeader
	table, single, err := screening.ReadKeys(batch.List, args[1:], r, options)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if err := errors.Join(env.NoticeFile(args[1:]), env.NoticeTable(table.Rows)); err != nil {
		return err
	}

	var closeErr error
	batch.Rows = table
	batch.AfterLastCall = func() { closeErr = conn.Shutdown(ctx) }
	s, err := conn.Gateway.Screen(ctx, batch)
	if s == nil {
		return errors.Join(fmt.Errorf("%s: %w", client.NotAsked, err), closeErr)
	}
	if err := printScreening(env, table, s.Screening, single, f.sheet); err != nil {
		return errors.Join(err, s.Failure, closeErr)
	}

	return errors.Join(screeningError(s.Screening, s.Failure, f.rows.Strict), closeErr)
}

// screeningError returns the command's error. Whether keys are listed never affects it.
func screeningError(s *client.Screening, failure error, strict bool) error {
	missing := s.Count(client.NotAsked)
	keys := len(s.Answers)
	switch {
	case missing == 0:
		return failure
	case failure != nil && keys == 1:
		return fmt.Errorf("%s: %w", client.NotAsked, failure)
	case failure != nil:
		return fmt.Errorf("%d of %d keys were not asked: %w", missing, keys, failure)
	case keys == 1:
		return usage.Errorf("%s: %s", client.NotAsked, s.Answers[0].Cause)
	case missing == keys:
		return usage.Errorf("all %d keys are invalid and were not asked; first error: %s", keys,
			s.Answers[0].Cause)
	case strict:
		return fmt.Errorf("%w for %d of %d rows", gateway.ErrRow, missing, keys)
	default:
		return nil
	}
}

// printScreening prints the answers of a list. The notes about a table go to standard error, so
// that the output has one line for each row.
func printScreening(
	env *cli.Env, table *client.ListRows, s *client.Screening, single bool, separator string,
) (err error) {
	switch {
	case separator != "":
		err = csvask.WriteScreening(env.Out, table, s, rune(separator[0]))
	case env.JSON:
		return env.PrintJSON(s)
	case single && s.Answers[0].Status == client.NotAsked:
		return nil // The command's error says so.
	case single:
		return env.Printf("%s\n  %s\n", strings.Join(screening.DescribeAnswer(s, &s.Answers[0]), "\n"),
			strings.Join(screening.Notes(s, env.Verbose), "\n  "))
	default:
		var b strings.Builder
		for i := range s.Answers {
			b.WriteString(screening.AnswerLine(s, &s.Answers[i], table.Kept(i)))
		}
		err = env.Printf("%s", b.String())
	}

	err = errors.Join(err, env.NoticeLine(screening.TallyLine(s)))
	for _, note := range screening.Notes(s, env.Verbose) {
		err = errors.Join(err, env.NoticeLine("  "+note))
	}

	return err
}
