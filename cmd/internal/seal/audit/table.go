// Package audit selects the rows of a challenge from a table of any length, and compares their
// recorded answers with a certificate.
package audit

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math/big"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// A Table has the rows that a model has scored.
type Table struct {
	Model *client.CommittedModel
	Rows  *client.Rows
	// IDs names the columns that identify the rows.
	IDs []string
	// Scores yields the answer to each row, as often as it is called. It is nil for an exam.
	Scores iter.Seq2[csvask.Recorded, error]
}

// eachScore calls f for each row that has an answer, with its label in the model's spelling.
func (t *Table) eachScore(ctx context.Context, f func(number int, a csvask.Recorded)) error {
	module := t.Model.Module().String()
	labels := t.Model.Manifest().Answer.Labels
	n := 0
	for a, err := range t.Scores {
		n++
		a.Label = respell(a.Label, labels)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			return fmt.Errorf("%w: the scores: %s", client.ErrUsage, err.Error())
		case a.Module != "" && a.Module != module && strings.HasPrefix(module, a.Module):
			return fmt.Errorf("%w: the scores are truncated in row %d", client.ErrUsage, n)
		case a.Module != "" && a.Module != module:
			return fmt.Errorf("%w: row %d was scored by the module %.80q, but this version of %s is %s",
				client.ErrUsage, n, a.Module, t.Model.Name(), module)
		case len(a.Numbers) > 0 || a.Label != "":
			f(n, a)
		}
	}
	if n != t.Rows.Len() {
		return fmt.Errorf("%w: the files have %d rows and %d scores; give a table and its whole result",
			client.ErrUsage, t.Rows.Len(), n)
	}
	return nil
}

// sample returns the ascending numbers of up to n rows. They are drawn uniformly from those that
// have a score or, in an exam, from those that the model accepts.
func (t *Table) sample(ctx context.Context, n int) (numbers []int, err error) {
	var seen int64
	offer := func(number int, _ csvask.Recorded) { // This is reservoir sampling.
		if seen++; len(numbers) < n {
			numbers = append(numbers, number)
		} else if i, _ := rand.Int(rand.Reader, big.NewInt(seen)); i.Int64() < int64(n) {
			numbers[i.Int64()] = number
		}
	}
	if t.Scores != nil {
		err = t.eachScore(ctx, offer)
	} else {
		err = t.eachRow(ctx, 1, t.Rows.Len(), func(number int, row client.Row) {
			if row.Err == nil && t.Model.Check(ctx, row.Request) == nil {
				offer(number, csvask.Recorded{})
			}
		})
	}
	if slices.Sort(numbers); err == nil && numbers == nil {
		err = fmt.Errorf("%w: no row has a score", client.ErrUsage)
	}
	return numbers, err
}

// eachRow calls f for a range of rows.
func (t *Table) eachRow(ctx context.Context, first, last int, f func(int, client.Row)) error {
	n := 0
	for row, err := range t.Rows.All(first - 1) {
		if n++; err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		} else if n >= first {
			f(n, row)
		}
		if n == last {
			return ctx.Err()
		}
	}
	return fmt.Errorf("%w: there is no row %d; the table has %d", client.ErrUsage, last, n)
}

// An Excerpt has some rows of a table, and their answers unless it is an exam.
type Excerpt struct {
	Requests [][]byte
	Answers  []csvask.Recorded

	// identified reports for each answer whether an identifier ties it to its row.
	identified []bool
}

// Excerpt returns the rows with some ascending numbers, which must all have a score.
func (t *Table) Excerpt(ctx context.Context, numbers []int) (*Excerpt, error) {
	e := new(Excerpt)
	var cells [][]string
	var invalid error
	err := t.eachRow(ctx, numbers[0], numbers[len(numbers)-1], func(number int, row client.Row) {
		if number != numbers[len(e.Requests)] {
			return
		}
		e.Requests = append(e.Requests, row.Request)
		cells = append(cells, row.Cells)
		if row.Err != nil && invalid == nil {
			invalid = fmt.Errorf("row %d: %w", number, row.Err)
		}
	})
	err = errors.Join(err, invalid)
	if err != nil || t.Scores == nil {
		return e, err
	}

	e.Answers, err = t.answers(ctx, numbers)
	if err != nil {
		return nil, err
	}
	for i, a := range e.Answers {
		identified, err := t.compareIDs(numbers[i], cells[i], a.IDs)
		if err != nil {
			return nil, err
		}
		e.identified = append(e.identified, identified)
	}
	return e, nil
}

// answers returns the recorded answers to some rows, in the model's spelling.
func (t *Table) answers(ctx context.Context, numbers []int) ([]csvask.Recorded, error) {
	var answers []csvask.Recorded
	reasonColumns := 0 // In JSON Lines, a column may first appear in a later row.
	err := t.eachScore(ctx, func(number int, a csvask.Recorded) {
		reasonColumns = max(reasonColumns, len(a.Reasons))
		if i := len(answers); i < len(numbers) && number == numbers[i] {
			answers = append(answers, a)
		}
	})
	if err != nil {
		return nil, err
	}
	if i := len(answers); i < len(numbers) {
		return nil, fmt.Errorf("%w: row %d has no recorded score", client.ErrUsage, numbers[i])
	}

	groups := t.Model.ReasonGroups()
	for i, a := range answers {
		answers[i].Reasons = make([]string, reasonColumns)
		for k, reason := range a.Reasons {
			answers[i].Reasons[k] = respell(reason, groups)
		}
	}
	return answers, nil
}

// compareIDs reports whether a row's cells and its score share an identifier. It returns an error
// if they differ in one.
func (t *Table) compareIDs(number int, cells, recorded []string) (identified bool, _ error) {
	for i, name := range t.IDs {
		own := ""
		if column := slices.Index(t.Rows.Columns, name); 0 <= column && column < len(cells) {
			own = cells[column]
		}

		switch id := recorded[i]; {
		case ingest.Missing(id):
		case id == own || id == csvask.Cell(own) || sameNumber(id, own):
			identified = true
		case !roundedAlike(id, own):
			return false, fmt.Errorf("%w: row %d has the %s %.40q, but its score has %.40q; sort both "+
				"files alike, and keep all digits of identifiers", client.ErrUsage, number, name, own, id)
		}
	}
	return identified, nil
}

// Files returns the excerpt as two tables in JSON Lines.
func (e *Excerpt) Files() (rows, scores []byte, err error) {
	var r, s bytes.Buffer
	for i, a := range e.Answers {
		fields := map[string]any{"module": a.Module, "answer": a.Label}
		for k, reason := range a.Reasons {
			fields[csvask.ReasonColumn(k)] = reason
		}
		for name, v := range a.Numbers {
			fields[name] = v
		}
		err = errors.Join(err, json.NewEncoder(&r).Encode(json.RawMessage(e.Requests[i])),
			json.NewEncoder(&s).Encode(fields))
	}
	return r.Bytes(), s.Bytes(), err
}

// Ranges lists ascending numbers as --row takes them.
func Ranges(numbers []int) string {
	var b strings.Builder
	last := -1
	for i, n := range numbers {
		if n != last+1 {
			fmt.Fprintf(&b, ",%d", n)
		} else if i+1 == len(numbers) || numbers[i+1] != n+1 {
			fmt.Fprintf(&b, "-%d", n)
		}
		last = n
	}
	return b.String()[1:]
}
