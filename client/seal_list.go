package client

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/rows"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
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
	seal   *Seal
	header *list.Header
	opts   ListOptions
	// total sums the vouchers under opts.Payment.
	wallet *voucher.Wallet
	table  *listTable
	// record is nil without [ListOptions.Record].
	record *listRecord
}

// ListInfo is the public description of an edition of a list. The author has signed all of it but
// the price.
type ListInfo struct {
	Name    string `json:"list"`
	Edition uint64 `json:"edition"`
	// Title and Source are the author's description of the list and of the origin of its entries.
	Title  string `json:"title,omitempty"`
	Source string `json:"source,omitempty"`
	// Header is the digest that identifies the edition.
	Header abi.Digest `json:"header"`
	// Date is the day on which the author signed the seal, and LastDay the last day on which it is
	// valid. Both have the form 2006-01-02.
	Date    string      `json:"date"`
	LastDay string      `json:"last_day"`
	Author  abi.Address `json:"author"`
	Entries int         `json:"entries"`
	// Keys are the columns that form a key, and Values those that a listed entry reveals.
	Keys   []ListColumn `json:"keys"`
	Values []string     `json:"values"`
	// QuestionsPerKey is how many questions of the quota one key costs.
	QuestionsPerKey int `json:"questions_per_key"`
	// Price is the price of one question, in units; empty if questions are free.
	Price string `json:"price,omitempty"`
}

// ListColumn is a key column with its rule of matching, such as "party" or "exact".
type ListColumn struct {
	Column string `json:"column"`
	Rule   string `json:"rule"`
}

// Optional reports whether a key may leave the column with index i empty, as a date beside a name.
func (info *ListInfo) Optional(i int) bool {
	columns := make([]list.Column, len(info.Keys))
	for j, k := range info.Keys {
		columns[j].Rule = list.Rule(k.Rule)
	}
	return i == list.OptionalColumn(columns)
}

// OpenList reads the header of the list that a result of [Client.Seal] names. It asks no question,
// and the context bounds the call only.
func (c *Client) OpenList(ctx context.Context, s *Seal, opts ListOptions) (_ *List, err error) {
	defer c.conn.Closing(ctx, &err)
	if s.signed == nil || s.signed.Kind != seal.List {
		return nil, fmt.Errorf("%w: %s is not a sealed list", ErrUsage, base.Clean(s.Name))
	}
	if err := opts.Payment.check(); err != nil {
		return nil, err
	}
	if opts.Threshold < 0 || opts.Threshold > 100 {
		return nil, fmt.Errorf("%w: the threshold is %d, not 1 to 100", ErrUsage, opts.Threshold)
	}
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	text, err := c.conn.Download(ctx, s.signed.Subject, list.HeaderBytesMax)
	if err != nil {
		return nil, base.WrapRPC("fetch the header of list "+s.signed.Name, err)
	}
	l := &List{seal: s, opts: opts, wallet: c.newWallet(opts.Payment)}
	if l.header, err = list.ParseHeader(string(text)); err != nil {
		return nil, corruptList(s.signed, err)
	}
	l.table = c.newListTable(conn.ID, s.signed, l.header, opts)
	if opts.Record != nil {
		l.record = &listRecord{store: opts.Record, seal: s.signed, header: l.header}
	}
	return l, nil
}

// corruptList blames the author for invalid data that has the digest which the seal names.
func corruptList(s *seal.Signed, err error) error {
	return fmt.Errorf("%w: list %s is corrupt as published by its author, %s: %w", ErrVerification,
		s.Name, s.Author, err)
}

// Name returns the list's name.
func (l *List) Name() string { return l.seal.signed.Name }

// Price returns a question's price when the list was opened, in units; empty if it is free.
func (l *List) Price() string { return l.seal.Price }

// Info describes the edition.
func (l *List) Info() ListInfo {
	info := describeList(l.seal.signed, l.header)
	info.Price = l.Price()
	return info
}

func describeList(s *seal.Signed, h *list.Header) ListInfo {
	info := ListInfo{
		Name: s.Name, Edition: h.Edition, Header: s.Subject, Date: s.Date.Format(time.DateOnly),
		LastDay: s.LastDay.Format(time.DateOnly), Author: s.Author, Entries: h.Entries,
		Values: []string{}, QuestionsPerKey: h.KeysPerQuestion(),
		Title: base.Clean(h.Title), Source: base.Clean(h.Source),
	}
	for _, column := range h.Keys {
		info.Keys = append(info.Keys, ListColumn{base.Clean(column.Name), string(column.Rule)})
	}
	for _, name := range h.Values {
		info.Values = append(info.Values, base.Clean(name))
	}
	return info
}

// Paying returns the list with other terms of payment. The two share their table and record.
func (l *List) Paying(p Payment) (*List, error) {
	if err := p.check(); err != nil {
		return nil, err
	}
	other := *l
	other.opts.Payment = p
	other.wallet = l.table.client.newWallet(p)
	return &other, nil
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
	for i, column := range l.Info().Keys {
		if i == list.OptionalColumn(l.header.Keys) {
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
