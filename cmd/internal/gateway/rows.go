package gateway

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A Table is many requests to one Brain.
type Table struct {
	// Name, Module and Consent are as in [Question].
	Name, Module string
	Consent      *Consent
	// Data is a file that [client.Brain.ReadRows] reads with Options. If Options.Together is set, a
	// task answers as many rows as the Brain has room for, which is one for some Brains.
	Data    []byte
	Options client.RowOptions
	// Read, if not nil, is a table that the version Module has read. It replaces Data.
	Read *client.Rows
	// Language, if not empty, replaces that of the options.
	Language string
	// Strict makes a refused row an [ErrRow]. If the row is invalid, nothing is sent. If the Brain
	// refuses it, the other rows are still asked, because a node must not learn of the refusal.
	Strict bool
	// OnRow, if not nil, receives the rows in order. An error ends the call. The rows of a sealed
	// Brain come after the last question, so that no answer can delay or end the calls to its members.
	// So do those of a Brain that is [client.Brain.Unchecked].
	OnRow func(Row) error
	// OnAsked, if not nil, receives the number of rows that are done after each task or block.
	OnAsked func(done, total int)
	// Closing Stop ends the call with [context.Canceled] before the next task or block. Canceling the
	// context would also lose the answers of the current one, which may have been paid for.
	Stop <-chan struct{}
}

// Sheet is the result of a Table.
type Sheet struct {
	Rows []Row `json:"rows"`
	// Tasks is the number of tasks that the whole table takes, and Refused that of the rows without
	// an answer.
	Tasks   int `json:"tasks"`
	Refused int `json:"refused"`
	// Price is the sum of the answers' prices; empty if they were free.
	Price string `json:"price,omitempty"`
	// Charged is the table's whole cost. It is set only if the Brain refused rows, whose tasks are
	// charged too.
	Charged string `json:"charged,omitempty"`
	// Ignored names the columns that stayed on this machine.
	Ignored []string `json:"ignored,omitempty"`
	NotFor  string   `json:"not_for,omitempty"`
	// Warnings name the inputs without a column, and summarise the notices of the rows.
	Warnings []string `json:"warnings,omitempty"`
}

// Row is the answer to a row of a table.
type Row struct {
	// Index counts the rows from 0, without the header.
	Index int `json:"index"`
	csvask.Answer

	// Proof says how the answer was checked; it is nil if there is no answer.
	Proof *Proof `json:"proof,omitempty"`
	// Error says why there is no answer.
	Error *Error `json:"error,omitempty"`
}

// Answers returns the rows as package csvask writes them.
func (s *Sheet) Answers() []csvask.Answer {
	list := make([]csvask.Answer, len(s.Rows))
	for i, row := range s.Rows {
		list[i] = row.Answer
	}
	return list
}

// Rows asks about every row of a table, and reserves the price of all its tasks first. With an
// error it also returns the rows that were finished; the Sheet is nil if the asking never began.
func (g *Gateway) Rows(ctx context.Context, t Table) (*Sheet, error) {
	t.Language = cmp.Or(t.Language, g.options.Language)
	var sheet *Sheet
	var paid typed.Amount
	err := g.withBrain(ctx, t.Name, t.Module, func(b *client.Brain) (bool, error) {
		table, err := t.read(b)
		if err != nil {
			return false, err
		}
		tasks, err := b.Tasks(ctx, table)
		if err != nil {
			return false, err
		}
		paying, r, err := g.reserve(ctx, b, tasks, t.Consent)
		if err != nil {
			return false, err
		}
		sheet = &Sheet{
			Rows: make([]Row, 0, len(table.List)), Tasks: tasks, Ignored: table.Ignored,
			NotFor: NotFor(b, t.Language),
		}
		err = t.ask(ctx, paying, r, table, sheet)
		var signed bool
		paid, signed = r.release()
		sheet.warn(table.Unassigned)
		refused := func(row Row) bool { return errors.Is(row.Why, client.ErrNoAnswer) }
		if paid > 0 && slices.ContainsFunc(sheet.Rows, refused) {
			sheet.Charged = paid.String()
		}
		return signed || len(sheet.Rows) > 0, err
	})
	if err != nil || !t.Strict {
		return sheet, withPaid(err, paid)
	}
	for _, row := range sheet.Rows {
		if row.Why != nil {
			return sheet, withPaid(rowError(row.Index, row.Line, row.Why), paid)
		}
	}
	return sheet, nil
}

// CanShare reports whether a Brain can answer rows together, in a task or in a block.
func CanShare(b *client.Brain) bool {
	return !b.Manifest().IsLanguage() && (!b.Sealed() || b.HasBlocks())
}

func (t *Table) read(b *client.Brain) (table *client.Rows, err error) {
	if table = t.Read; table == nil {
		options := t.Options
		options.Together = options.Together && CanShare(b)
		if table, err = b.ReadRows(bytes.NewReader(t.Data), options); err != nil {
			return nil, err
		}
	}
	for i, row := range table.List {
		if t.Strict && row.Err != nil {
			return nil, rowError(i, row.Line, row.Err)
		}
	}
	return table, nil
}

// ask adds the answers to the sheet. Those of a sealed or unchecked Brain are added after its last
// call, so that their work cannot tell the nodes which rows were answered.
func (t *Table) ask(
	ctx context.Context, b *client.Brain, r *reservation, table *client.Rows, sheet *Sheet,
) (err error) {
	words, done := b.About(t.Language), 0
	var held []csvask.Outcome
	for i := 0; i < len(table.List) && err == nil; i++ {
		needsTask := table.List[i].Err == nil && !table.IsAhead(i)
		if t.stopped() && (needsTask || table.Ahead() == 0) {
			err = context.Canceled
			break
		}
		var o csvask.Outcome
		if o, err = csvask.Ask(ctx, b, table, i); err != nil {
			break
		}
		if asked := i + 1 + table.Ahead(); asked > done && t.OnAsked != nil {
			done = asked
			t.OnAsked(done, len(table.List))
		}
		if settle(r, b, o.Result); b.Sealed() || b.Unchecked() {
			held = append(held, o)
		} else {
			err = sheet.add(o.Answer(table, i, words))
			err = cmp.Or(err, t.report(sheet.Rows[i]))
		}
	}
	for i, o := range held {
		err = cmp.Or(err, sheet.add(o.Answer(table, i, words)))
	}
	for _, row := range sheet.Rows[:len(held)] {
		if failed := t.report(row); failed != nil {
			return errors.Join(err, failed)
		}
	}
	return err
}

func (t *Table) stopped() bool {
	select {
	case <-t.Stop:
		return true
	default:
		return false
	}
}

func (t *Table) report(row Row) error {
	if t.OnRow == nil {
		return nil
	}
	return t.OnRow(row)
}

// add appends the next row, and adds its price to the sum.
func (s *Sheet) add(a csvask.Answer) error {
	row := Row{Index: len(s.Rows), Answer: a, Error: Explain(a.Why)}
	if a.Result == nil {
		s.Refused++
	} else {
		row.Proof = new(ProofOf(a.Attestation))
	}
	if s.Rows = append(s.Rows, row); a.Result == nil || a.Price == "" {
		return nil
	}
	sum := billing.Quantity(cmp.Or(s.Price, "0"))
	err := sum.Add(billing.Quantity(a.Price))
	s.Price = string(sum)
	return err
}
