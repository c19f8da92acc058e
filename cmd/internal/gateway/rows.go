package gateway

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"iter"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// wideRowsMax bounds the rows of a [Table.Data] that is too large for [client.Brain.ReadRows].
const wideRowsMax = 1 << 17

// A Table is many requests to one Brain.
type Table struct {
	// Name, Module and Consent are as in [Question].
	Name, Module string
	Consent      *Consent
	// Data is a file that [client.Brain.ReadRows] reads with Options. Unless Options.Alone is set,
	// its rows share tasks or blocks if the Brain has room for that.
	Data    []byte
	Options client.RowOptions
	// Read, if not nil, is a table that the version Module has read. It replaces Data.
	Read *client.Rows
	// Language, if not empty, replaces that of the options.
	Language string
	// Strict makes a refused row an [ErrRow]. If the row is invalid, nothing is sent. If the Brain
	// refuses it, the other rows are still asked, because a node must not learn of the refusal.
	Strict bool
	// OnRow, if not nil, receives the rows in order, while later ones are asked. An error ends the
	// call.
	OnRow func(Row) error
	// OnRows, if not nil, receives the rows in groups instead, and the Sheet does not keep them.
	OnRows func([]Row) error
	// First and Count select rows of Read by their index, if Count is not 0.
	First, Count int
	// Subset, if not nil, yields the Count selected rows instead. First only numbers them.
	Subset iter.Seq2[client.Row, error]
	// Journal and JournalDir are those of [client.Stream].
	Journal, JournalDir string
	// Controls, if not nil, are hidden among the rows.
	Controls *Controls
	// OnSaving is the callback of [NoteSaving], or nil. It is called before anything is paid.
	OnSaving func(Saving) error
	// OnAsked, if not nil, receives the number of rows that are done after each task or block.
	OnAsked func(done, total int)
	// OnBlocks, if not nil, receives that number with the status of the long blocks that are under
	// way, such as "run 40%, upload 12%". It is called on other goroutines, but never concurrently.
	OnBlocks func(done, total int, status string)
	// Closing Stop ends the call with [context.Canceled] after the running tasks or blocks.
	// Canceling the context would lose their answers, which may have been paid for.
	Stop <-chan struct{}

	controls []client.Control
}

// Sheet is the result of a Table.
type Sheet struct {
	Rows []Row `json:"rows"`
	// Tasks is the number of tasks that the whole table takes, and Refused that of the rows without
	// an answer.
	Tasks   int `json:"tasks"`
	Refused int `json:"refused"`
	// Protocols is zero for a public Brain.
	Protocols Protocols `json:"protocols,omitzero"`
	// Controls is the number of controls that were checked, and DistinctControls that of the
	// different known rows among them.
	Controls         int `json:"controls,omitempty"`
	DistinctControls int `json:"distinct_controls,omitempty"`
	// Unwritten is the number of questions that were sent, and whose rows remain in the journal.
	Unwritten int `json:"-"`
	// Price is the sum of the answers' prices; empty if they were free.
	Price string `json:"price,omitempty"`
	// Charged is the table's whole cost. It is set only if the Brain refused rows, whose tasks are
	// charged too.
	Charged string `json:"charged,omitempty"`
	// Ignored names the columns that stayed on this machine.
	Ignored []string `json:"ignored,omitempty"`
	NotFor  string   `json:"not_for,omitempty"`
	// Warnings name the inputs without a column and the parts of the file that were not read, and
	// summarise the notices of the rows.
	Warnings []string `json:"warnings,omitempty"`

	// rows counts the rows so far, and declined reports that the Brain has refused one.
	rows     int
	declined bool
	notices  noticeSummary
	// booked is the cost of all rows, including the refused ones.
	booked typed.Amount
	// checked has the indices of the known rows that have served as controls.
	checked map[int]bool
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

// Rows asks about every row of a table, and reserves the price of all its tasks first. With an
// error it also returns the rows that were finished; the Sheet is nil if the asking never began.
func (g *Gateway) Rows(ctx context.Context, t Table) (*Sheet, error) {
	t.Language = cmp.Or(t.Language, g.options.Language)
	var sheet *Sheet
	var paid typed.Amount
	err := g.withBrain(ctx, t.Name, t.Module, func(b *client.Brain) (bool, error) {
		table, err := t.read(ctx, b)
		if err != nil {
			return false, err
		}
		tasks, err := t.tasks(ctx, b, table)
		if err != nil {
			return false, err
		}
		if err := NoteSaving(ctx, b, t.stream(table), tasks, t.OnSaving); err != nil {
			return false, err
		}
		of, err := g.pricedTable(ctx, b)
		if err != nil {
			return false, err
		}
		if t.controls, err = t.Controls.read(ctx, b, t.Options); err != nil {
			return false, err
		} else if t.controls != nil {
			of.Controls = b.ControlQuestions(tasks)
			tasks += of.Controls
		}
		of.Recorded = min(tasks, max(0, b.RecordedQuestions(t.stream(table))))
		paying, r, err := g.reserve(ctx, of, tasks, t.Consent)
		if err != nil {
			return false, err
		}
		sheet = &Sheet{Rows: []Row{}, Tasks: tasks, Ignored: table.Ignored, NotFor: NotFor(b, t.Language)}
		if err = t.ask(ctx, paying, r, table, sheet); err != nil {
			sheet.Unwritten = b.RecordedQuestions(t.stream(table))
		}
		var signed bool
		paid, signed = r.release()
		sheet.warn(table.Unassigned)
		sheet.Warnings = append(sheet.Warnings, t.readingWarnings(table)...)
		switch {
		case sheet.declined && sheet.booked > 0 && b.Sealed() && err == nil:
			sheet.Charged = sheet.booked.String() // Not every voucher is redeemed in full.
		case sheet.declined && paid > 0:
			sheet.Charged = paid.String()
		}
		return signed || sheet.rows > 0, err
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

func (t *Table) read(ctx context.Context, b *client.Brain) (table *client.Rows, err error) {
	if table = t.Read; table == nil {
		options := t.Options
		options.Together = options.Together && canShare(b) || !options.Alone && NeedsTogether(b)
		table, err = b.ReadRows(bytes.NewReader(t.Data), options)
		if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Code == ingest.CodeTooLarge &&
			bytes.HasPrefix(t.Data, []byte("{")) && bytes.Count(t.Data, []byte("\n")) <= wideRowsMax {
			return t.readWide(ctx, b, options)
		} else if err != nil {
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

// readWide opens JSON Lines as a stream, because even one long block of a wide table exceeds the
// limits of [client.Brain.ReadRows]. It too finds errors before a row is paid for.
func (t *Table) readWide(
	ctx context.Context, b *client.Brain, options client.RowOptions,
) (*client.Rows, error) {
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(t.Data)), nil }
	table, err := b.OpenRows(ctx, client.RowSource{Open: open}, options)
	if err != nil {
		return nil, err
	} else if table.Err() != nil || !t.Strict {
		return table, table.Err()
	}
	i := 0
	for row, err := range table.All(0) {
		if err = cmp.Or(err, row.Err); err == nil {
			_, err = b.PublicArguments(row.Request)
		}
		if err != nil {
			return nil, rowError(i, row.Line, err)
		}
		i++
	}
	return table, nil
}

// Selected yields the selected rows of a table. An error in its text follows the last of all rows.
func (t *Table) Selected(table *client.Rows) iter.Seq2[client.Row, error] {
	if t.Subset != nil {
		return t.Subset
	}
	return func(yield func(client.Row, error) bool) {
		i := 0
		for row, err := range table.All(t.First) {
			if i++; (i > t.First || err != nil) && !yield(row, err) {
				return
			}
			if i == t.First+t.Count && t.Count > 0 && i < table.Len() {
				return
			}
		}
	}
}

// stream returns the selected rows of a table as a stream without callbacks.
func (t *Table) stream(table *client.Rows) client.Stream {
	s := table.Stream()
	s.Rows, s.First, s.Count = t.Selected(table), t.First, cmp.Or(t.Count, table.Len())
	s.Journal, s.JournalDir = t.Journal, t.JournalDir
	s.Stop, s.Controls = t.Stop, t.controls
	return s
}

// tasks returns the number of tasks or questions for the selected rows. Unless a pass over the rows
// is cheap or necessary, it assumes that all are valid.
func (t *Table) tasks(ctx context.Context, b *client.Brain, table *client.Rows) (int, error) {
	s := t.stream(table)
	if table.List == nil && (b.Sealed() || s.Alone && !s.Together) {
		return s.Count, nil
	}
	return b.StreamTasks(ctx, s)
}

// ask adds the answers to the sheet.
func (t *Table) ask(
	ctx context.Context, b *client.Brain, r *reservation, table *client.Rows, sheet *Sheet,
) error {
	words, s := b.About(t.Language), t.stream(table)
	progress := &tableProgress{table: t, total: s.Count}
	s.OnProgress = func(done int) {
		r.left.Store(int64(s.Count - done))
		progress.asked(done)
	}
	s.OnAnswers = func(answers []client.RowAnswer) (err error) {
		rows := make([]Row, len(answers))
		for i, a := range answers {
			settle(r, b, a.Result)
			sheet.noteControls(a.ControlIndices)
			if rows[i], err = sheet.add(csvask.NewAnswer(table, a, words)); err != nil {
				return err
			}
		}
		if t.OnRows != nil {
			return t.OnRows(rows)
		}
		sheet.Rows = append(sheet.Rows, rows...)
		for i := 0; t.OnRow != nil && err == nil && i < len(rows); i++ {
			err = t.OnRow(rows[i])
		}
		return err
	}
	return b.AskStream(client.WithEvents(ctx, progress.event), s)
}

// add counts the next row, and adds its price to the sum.
func (s *Sheet) add(a csvask.Answer) (Row, error) {
	a.DistinctControls = s.DistinctControls
	row := Row{Index: s.rows, Answer: a, Error: Explain(a.Why)}
	price, _ := parsePrice(a.Paid.Price) // The client has checked it.
	s.rows, s.booked, s.Controls = s.rows+1, s.booked+price, s.Controls+a.Controls
	if a.Result == nil {
		s.declined = s.declined || errors.Is(a.Why, client.ErrNoAnswer)
		if !errors.Is(a.Why, client.ErrNotAsked) {
			s.Refused++
		}
		return row, nil
	}
	s.notices.add(a.Result)
	s.Protocols.Add(a.Result)
	if row.Proof = new(ProofOf(a.Attestation)); a.Price == "" {
		return row, nil
	}
	sum := billing.Quantity(cmp.Or(s.Price, "0"))
	err := sum.Add(billing.Quantity(a.Price))
	s.Price = string(sum)
	return row, err
}
