package client

import (
	"context"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cerberus-host/cerberus/client/internal/lists"
	"github.com/cerberus-host/cerberus/internal/rows"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// The values of a [ListStatus]. Only NotListed means that the list lacks a key.
const (
	Listed    = lists.Listed
	Alike     = lists.Alike
	NotListed = lists.NotListed
	NotAsked  = lists.NotAsked
)

// The reasons for [NotAsked] that are not a node's.
const (
	ReasonInvalidKey = lists.ReasonInvalidKey
	ReasonRowChanged = lists.ReasonRowChanged
)

type (
	// ListInfo is the public description of an edition of a list.
	ListInfo = lists.ListInfo
	// ListColumn is a key column with its rule of matching.
	ListColumn = lists.Column
	// Screening has the answers of one edition of a list to a series of keys.
	Screening = lists.Screening
	// ListAnswer is the answer for one key.
	ListAnswer = lists.Answer
	// ListStatus says whether a list has a key.
	ListStatus = lists.Status
	// ListEntry is an entry that matches a key.
	ListEntry = lists.Entry

	edition = lists.Edition
)

// ListOptions configure [Client.OpenList].
type ListOptions struct {
	// OneNode accepts one node's check of the table's hint where two have checked it before.
	OneNode bool
	// NoDownload fetches rows privately even if downloading the whole table would be cheaper.
	NoDownload bool
	// Payment limits the price of a question and names the payer.
	Payment Payment
	// Record, if not nil, stores the evidence for every answer, for [VerifyScreenings]. Keys that it
	// already holds cost no question while the author keeps the list's secret. It contains the keys
	// and the answers in clear.
	Record Store
	// Threshold is the least similarity of a match, from 1 to 100. Zero means the default of the
	// list's rule. No node learns it.
	Threshold int
}

// List is one edition of a sealed list, ready to be asked. It is safe for concurrent use.
//
// Sealed lists are experimental.
type List struct {
	*edition

	client *Client
}

// OpenList reads the header of the list that a result of [Client.Seal] names. It asks no question,
// and the context bounds the call only.
func (c *Client) OpenList(ctx context.Context, s *Seal, opts ListOptions) (*List, error) {
	if err := opts.Payment.check(); err != nil {
		return nil, err
	}

	e, err := lists.Open(ctx, c.conn, &c.tables, s, c.newWallet(opts.Payment), lists.Options{
		OneNode: opts.OneNode, NoDownload: opts.NoDownload, Record: opts.Record,
		Threshold: opts.Threshold,
	})
	if err != nil {
		return nil, err
	}
	return &List{e, c}, nil
}

// Paying returns the list with other terms of payment. The two share their table and record.
func (l *List) Paying(p Payment) (*List, error) {
	if err := p.check(); err != nil {
		return nil, err
	}
	return &List{l.PaidBy(l.client.newWallet(p)), l.client}, nil
}

// ListRows is a table of keys. Its rows have no Request.
type ListRows struct {
	*Rows

	// Keys has the key of each row, or nil for a row with an error.
	Keys [][]string
}

// ReadKeys reads a table as [Brain.ReadRows] does, and finds the list's key columns in it by their
// names or by [RowOptions.Columns], where "a+b" joins two columns. For a list with one required key
// column it also reads a file with one key on each line.
//
// name is the file's name, whose extension helps to tell the two apart; it may be
// empty. A file that may be a table but lacks the key column is refused.
func (l *List) ReadKeys(file []byte, name string, o RowOptions) (*ListRows, error) {
	return l.readKeys(file, name, false, o)
}

// ReadLines reads a file with one key on each line, even if the lines resemble rows of a table.
func (l *List) ReadLines(file []byte, o RowOptions) (*ListRows, error) {
	return l.readKeys(file, "", true, o)
}

func (l *List) readKeys(file []byte, name string, lines bool, o RowOptions) (*ListRows, error) {
	options, err := o.internal()
	if err != nil {
		return nil, err
	}
	columns := rows.KeyColumns{Lines: lines, NoHeader: o.NoHeader}
	info := l.Info()
	for i, column := range info.Keys {
		if info.Optional(i) {
			columns.Optional = column.Column
		} else if column.Rule == string(list.Party) {
			columns.Party = column.Column
		}
		columns.Names = append(columns.Names, column.Column)
		columns.Exact = append(columns.Exact, column.Rule == string(list.Exact))
	}
	read, keys, err := rows.ReadKeys(file, name, columns, options)
	if err != nil {
		return nil, invalidInput(err)
	}
	table := &Rows{
		Columns: slices.Clone(read.Columns), Encoding: read.Encoding, Sheets: read.Sheets,
		Sheet: read.Sheet, Hidden: read.Hidden, kept: read.Kept, keptNames: read.KeptNames,
		Warnings: read.Warnings,
	}
	for _, row := range read.Rows {
		table.List = append(table.List, Row{
			Line: row.Line, Cells: row.Cells, Err: inputProblem(row.Err), Numeric: row.Numeric,
		})
	}
	return &ListRows{table, keys}, nil
}

// ScreenRows is [List.Screen] for a result of [List.ReadKeys]. The answers have lines and columns.
func (l *List) ScreenRows(ctx context.Context, table *ListRows) (*Screening, error) {
	if len(table.Keys) != len(table.List) {
		return nil, fmt.Errorf("%w: the table has %d rows and %d keys", ErrUsage, len(table.List),
			len(table.Keys))
	}
	answers := lists.AnswersFor(table.Keys)
	for i, row := range table.List {
		a := &answers[i]
		a.Line = row.Line
		for _, cell := range table.Kept(i) {
			if a.Columns == nil {
				a.Columns = make(map[string]string)
			}
			a.Columns[cell.Column] = cell.Text
		}
		if row.Err != nil {
			a.Refuse(ReasonInvalidKey, fmt.Errorf("%w: %w", ErrUsage, row.Err))
		}
	}
	return l.ScreenAnswers(ctx, answers)
}

// VerifyScreenings repeats every answer in a directory that [ListOptions.Record] has filled, and
// returns the screenings in their order. It calls no node. It returns [ErrVerification] if an
// answer does not follow from the author's signature, and [ErrUsage] if the screening is missing.
//
// Anybody can sign a list, so the caller must compare each Author with the expected one. Nothing
// proves a screening's Time, the cause of a [NotAsked], or that no screening or key was removed.
func VerifyScreenings(ctx context.Context, record fs.FS) ([]*Screening, error) {
	return lists.VerifyScreenings(ctx, record)
}
