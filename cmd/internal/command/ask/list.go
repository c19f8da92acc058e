package ask

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// listFlags are the flags of ask that are for sealed lists only.
type listFlags struct {
	record          string
	lines, noHeader bool
	threshold       int
}

func (f *listFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.record, "record", "",
		"keep a list's answers and proofs in this directory")
	c.Flags().BoolVar(&f.lines, "lines", false, "read one key of a list from each line of the file")
	c.Flags().BoolVar(&f.noHeader, "no-header", false, "name the columns of a list's keys by number")
	c.Flags().IntVar(&f.threshold, "threshold", 0,
		fmt.Sprintf("least similarity of a list's match, 1 to 100 (party: %d)", list.PartyThreshold))
}

// listOnly returns the names of the listFlags.
func listOnly() []string { return []string{"record", "lines", "no-header", "threshold"} }

// notForLists are the flags of ask that mean nothing to a list.
func notForLists() []string {
	return []string{
		"key", "region", "guest-time", "attest", "decimal", "together", "detach", "local",
		"allow-development-setup", "answer-with", "model", "prompt-bytes", "answer-elsewhere",
	}
}

// askList asks a sealed list about one key, or screens a table.
func askList(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, args []string, r input.Source, f *askFlags,
) (err error) {
	ctx := c.Context()
	if err := refuseFlags(c, notForLists(), args[0], "a list", "Brains or libraries"); err != nil {
		return err
	}
	if f.out != "" || len(f.keep) > 0 {
		return usage.Errorf(
			"%s is a list, which takes neither --out nor --keep; use --csv, and --record DIR "+
				"so that a second run pays only for new keys", display.Plain(args[0]))
	}

	if r.Parquet {
		r, err = input.LoadParquet(ctx, r)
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

	table, single, err := readKeys(batch.List, args[1:], r, f)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if err := errors.Join(env.NoticeFile(args[1:]), env.NoticeTable(table.Rows)); err != nil {
		return err
	}

	var closeErr error
	batch.Rows, batch.AfterLastCall = table, func() { closeErr = conn.Shutdown(ctx) }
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

// readKeys returns the keys that the arguments name, and whether the user asked about a single one.
func readKeys(
	l *client.List, args []string, r input.Source, f *askFlags,
) (table *client.ListRows, single bool, err error) {
	if len(args) > 1 && cli.Every(args, input.IsFile) {
		return nil, false, usage.Errorf("screen one file at a time, not %d", len(args))
	}
	if r.Name == "" && (takesBytes(l) || !strings.HasPrefix(args[0], "{") || !json.Valid(r.Bytes)) {
		table, err = argumentKey(l, args)
		return table, true, err
	}

	first := 1
	options := f.rows.RowOptions
	options.NoHeader = f.list.noHeader
	if f.row != "" {
		first, options.Limit, err = input.RowRange(f.row)
		if err != nil {
			return nil, false, err
		}
	}

	// A single piped password is the key, even if it looks like JSON.
	piped := takesBytes(l) && !cli.Every(args, input.IsFile) && len(options.Columns) == 0 &&
		!bytes.Contains(bytes.TrimSpace(r.Bytes), []byte("\n")) && !ingest.IsWorkbook(r.Bytes)
	if f.list.lines || piped {
		table, err = l.ReadLines(r.Bytes, options)
	} else {
		table, err = l.ReadKeys(r.Bytes, r.ContentName(), options)
	}
	if err != nil {
		return nil, false, err
	}

	if options.Limit > len(table.List) {
		return nil, false, usage.Errorf("--row %s is out of range: the table has the rows 1 to %d", f.row,
			len(table.List))
	}

	table.List, table.Keys = table.List[first-1:], table.Keys[first-1:]
	return table, len(table.Keys) == 1 && (f.row != "" || !cli.Every(args, input.IsFile)), nil
}

// takesBytes reports whether a list's key is one exact column, for which an argument such as
// "key=123" is the key itself.
func takesBytes(l *client.List) bool {
	keys := l.Info().Keys
	return len(keys) == 1 && keys[0].Rule == string(list.Exact)
}

// argumentKey reads one key from arguments: a COLUMN=VALUE for each key column, or the bare value
// if only one is required.
func argumentKey(l *client.List, args []string) (*client.ListRows, error) {
	var columns, forms []string
	var required []int
	info := l.Info()
	for i, k := range info.Keys {
		if !info.Optional(i) {
			required = append(required, i)
		}
		columns, forms = append(columns, k.Column), append(forms, display.ShellQuote(k.Column+"=VALUE"))
	}

	key := make([]string, len(columns))
	given := make(map[int]bool)
	for _, arg := range args {
		name, value, isPair := strings.Cut(arg, "=")
		i, _ := ingest.FindColumn(ingest.Normal(name), columns) // an ambiguous name is no column
		if isPair && i >= 0 && !takesBytes(l) {
			key[i] = value
			given[i] = true
		} else if takesBytes(l) || len(required) == 1 && (!isPair || strings.Contains(name, "://")) {
			key[required[0]] = arg
			given[required[0]] = true
		}
	}

	if len(given) != len(args) ||
		slices.ContainsFunc(required, func(i int) bool { return !given[i] }) {
		if takesBytes(l) {
			return nil, usage.Errorf("a key of %s is one argument; put it in quotes",
				display.Plain(l.Name()))
		}
		return nil, usage.Errorf("a key of %s has the form %s", display.Plain(l.Name()),
			strings.Join(forms, " "))
	}

	return &client.ListRows{
		Rows: &client.Rows{Columns: columns, List: []client.Row{{Cells: key}}}, Keys: [][]string{key},
	}, nil
}
