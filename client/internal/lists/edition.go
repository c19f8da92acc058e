package lists

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// Options configure an edition. Package client documents the fields.
type Options struct {
	OneNode, NoDownload bool
	Record              base.Store
	Threshold           int
}

// An Edition is one edition of a sealed list, ready to be asked. It is safe for concurrent use.
type Edition struct {
	seal   *seals.Seal
	header *list.Header
	opts   Options
	wallet *voucher.Wallet
	table  *listTable
	// record is nil without [Options.Record].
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
	Keys   []Column `json:"keys"`
	Values []string `json:"values"`
	// QuestionsPerKey is how many questions of the quota one key costs.
	QuestionsPerKey int `json:"questions_per_key"`
	// Price is the price of one question, in units; empty if questions are free.
	Price string `json:"price,omitempty"`
}

// Column is a key column with its rule of matching, such as "party" or "exact".
type Column struct {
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

// Open reads the header of the list that a seal names. The wallet pays for its questions.
func Open(
	ctx context.Context, c *connection.Conn, limits *served.Limits, s *seals.Seal, w *voucher.Wallet,
	opts Options,
) (_ *Edition, err error) {
	defer c.Closing(ctx, &err)
	if s.Signed == nil || s.Signed.Kind != seal.List {
		return nil, fmt.Errorf("%w: %s is not a sealed list", base.ErrUsage, base.Clean(s.Name))
	}
	if opts.Threshold < 0 || opts.Threshold > 100 {
		return nil, fmt.Errorf("%w: the threshold is %d, not 1 to 100", base.ErrUsage, opts.Threshold)
	}
	conn, err := c.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	text, err := c.Download(ctx, s.Signed.Subject, list.HeaderBytesMax)
	if err != nil {
		return nil, base.WrapRPC("fetch the header of list "+s.Signed.Name, err)
	}
	l := &Edition{seal: s, opts: opts, wallet: w}
	if l.header, err = list.ParseHeader(string(text)); err != nil {
		return nil, corruptList(s.Signed, err)
	}
	l.table = newListTable(c, limits, conn.ID, s.Signed, l.header, opts)
	if opts.Record != nil {
		l.record = &listRecord{store: opts.Record, seal: s.Signed, header: l.header}
	}
	return l, nil
}

// corruptList blames the author for invalid data that has the digest which the seal names.
func corruptList(s *seal.Signed, err error) error {
	return fmt.Errorf("%w: list %s is corrupt as published by its author, %s: %w", base.ErrVerification,
		s.Name, s.Author, err)
}

// Name returns the list's name.
func (l *Edition) Name() string { return l.seal.Signed.Name }

// Price returns a question's price when the list was opened, in units; empty if it is free.
func (l *Edition) Price() string { return l.seal.Price }

// Info describes the edition.
func (l *Edition) Info() ListInfo {
	info := describeList(l.seal.Signed, l.header)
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
		info.Keys = append(info.Keys, Column{base.Clean(column.Name), string(column.Rule)})
	}
	for _, name := range h.Values {
		info.Values = append(info.Values, base.Clean(name))
	}
	return info
}

// Seal returns the seal with which the list was opened.
func (l *Edition) Seal() *seals.Seal { return l.seal }

// PaidBy returns the edition with another wallet. The two share their table and record.
func (l *Edition) PaidBy(w *voucher.Wallet) *Edition {
	other := *l
	other.wallet = w
	return &other
}
