package webui

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/csvask"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// tableBytesMax bounds the file of a table that somebody chooses.
const tableBytesMax = 16 << 20

// rowsShown bounds the rows that the page shows: the saved table has all.
const rowsShown = 100

// table is one that was read, and waits until the person has seen what will be asked.
type table struct {
	id    string
	brain *client.Brain
	rows  *client.Rows
}

// tableView is the part of the page for tables.
type tableView struct {
	Brain, ID string
	// Requests and Refused count the rows.
	Requests, Refused int
	// Ignored are columns of which the Brain gets nothing.
	Ignored []string
	// First says why the first refused row is no request.
	First string
	// Sum is what all rows cost, empty for nothing.
	Sum string
	// FileMax bounds the table's file.
	FileMax int64
	// Fault says why the table cannot be read.
	Fault, Detail string
}

// postTable reads a table, and tells what it would ask.
func (s *Server) postTable(v *visit) (part, error) {
	values, err := readFilled(v.Request)
	if err != nil {
		return part{}, err
	}
	b, err := s.open(v.Context(), values.text["brain"])
	if err != nil {
		return part{}, err
	}
	view := tableView{Brain: b.Name(), FileMax: tableBytesMax}
	fault := func(key string, why error) (part, error) {
		view.Fault, view.Detail = s.words.text(v.lang, key), ""
		if why != nil {
			view.Detail = why.Error()
		}
		return part{template: "ask-table", data: view, status: http.StatusUnprocessableEntity}, nil
	}
	file := values.files["table"]
	if file == nil {
		return fault("table.empty", nil)
	}
	raw, err := readFile(file)
	if err != nil {
		return part{}, err
	}
	rows, err := b.ReadRows(strings.NewReader(string(raw)), client.RowOptions{})
	if err != nil {
		return fault("table.unread", err)
	}
	t := &table{id: rand.Text(), brain: b, rows: rows}
	view.ID, view.Requests = t.id, rows.Requests()
	view.Refused = len(rows.List) - view.Requests
	for _, row := range slices.Backward(rows.List) {
		if row.Err != nil {
			view.First = s.refusal(v.lang, b, row.Err)
		}
	}
	if view.Requests == 0 {
		return fault("table.none-fits", errors.New(view.First))
	}
	unnamed := func(name string) bool { return name == "" }
	view.Ignored = slices.DeleteFunc(slices.Clone(rows.Ignored), unnamed)
	if view.Sum, err = sum(b.Price(), view.Requests); err != nil {
		return part{}, err
	}
	s.ask.mu.Lock()
	s.ask.table = t
	s.ask.mu.Unlock()
	return part{template: "ask-table", data: view}, nil
}

// sum returns the price of many questions; empty for nothing.
func sum(price string, questions int) (string, error) {
	if price == "" {
		return "", nil
	}
	each, err := typed.ParseAmount(price)
	if err != nil {
		return "", err
	}
	return (each * typed.Amount(questions)).String(), nil
}

// tableRun is how far the rows of a table have come.
type tableRun struct {
	rows    *client.Rows
	answers []csvask.Answer
	took    time.Duration
}

// postRows asks about the rows of the table that was shown.
func (s *Server) postRows(v *visit) (part, error) {
	s.ask.mu.Lock()
	t := s.ask.table
	s.ask.table = nil
	s.ask.mu.Unlock()
	if t == nil || t.id != v.PostFormValue("table") {
		return part{}, errGone
	}
	view, _ := s.askRows(t.brain.Name(), v.lang, t.rows, t.brain.Price()).view()
	return part{template: "question-job", data: &view}, nil
}

// askRows asks about the rows of a table, one after the other. price is what the person agreed to
// pay for each.
func (s *Server) askRows(name, lang string, rows *client.Rows, price string) *job {
	begun := s.guard.now()
	q := question{server: s, price: price, table: &tableRun{rows: rows}}
	q.values.text = map[string]string{"brain": name}
	return s.begin("brain "+name, "question", q, func(ctx context.Context, j *job) {
		defer func() {
			j.show(q)
			rest(q.brain)
		}()
		if q.brain, q.err = s.open(ctx, name); q.err != nil {
			return
		}
		if q.brain, q.err = q.brain.Paying(client.Payment{MaxPrice: price}); q.err != nil {
			return
		}
		defer s.memory.allow(q.brain, false)()
		for i := range rows.List {
			var a csvask.Answer
			if a, q.err = csvask.Ask(ctx, q.brain, rows, i, lang); q.err != nil {
				return
			}
			q.table = &tableRun{
				rows: rows, took: s.guard.now().Sub(begun), answers: append(slices.Clip(q.table.answers), a),
			}
			j.show(q)
		}
	})
}

// rowsView is the rows of a table as the page shows them.
type rowsView struct {
	Done, Total int
	// Left is about how long the rest takes; empty before the first answer.
	Left string
	Rows []rowView
	// More counts answers that are not shown.
	More int
}

type rowView struct {
	Line           int
	Label, Refused string
	Sure           float64
	Numbers        []numberView
	Proof, Doubt   string
	Notices        []string
}

// Rows returns the answers to the rows of a table; nil if one request was asked about.
func (q question) Rows(lang string) *rowsView {
	if q.table == nil {
		return nil
	}
	v := &rowsView{Done: len(q.table.answers), Total: len(q.table.rows.List)}
	if v.Done > 0 {
		v.Left = duration(q.table.took / time.Duration(v.Done) * time.Duration(v.Total-v.Done))
	}
	v.More = max(v.Done-rowsShown, 0)
	for _, a := range q.table.answers[:v.Done-v.More] {
		row := rowView{Line: a.Line}
		if a.Why != nil {
			row.Refused = q.server.refusal(lang, q.brain, a.Why)
		}
		if a.Result != nil {
			answer := viewAnswer(q.brain, a.Result, lang)
			row.Label, row.Numbers, row.Sure = answer.Label+answer.Text, answer.Numbers, answer.Sure
			row.Proof, row.Doubt, row.Notices = answer.Proof, answer.Doubt, answer.Notices
		}
		v.Rows = append(v.Rows, row)
	}
	return v
}

// saveAnswers writes a table with its answers, as the person's spreadsheet reads it.
func (s *Server) saveAnswers(w http.ResponseWriter, r *http.Request) {
	var q question
	if j := s.jobs.find(r.PathValue("id")); j != nil {
		view, _ := j.view()
		q, _ = view.Data.(question)
	}
	if q.table == nil {
		http.Error(w, errGone.Error(), http.StatusNotFound)
		return
	}
	separator := ','
	if r.PathValue("kind") == "semicolon" {
		separator = ';'
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	_ = csvask.Write(w, q.table.rows, q.table.answers, separator)
}
