// Package audit selects the rows of a challenge from a table of any length, and compares their
// recorded scores with a certificate.
package audit

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

// A Table has the rows that a model has scored.
type Table struct {
	Model *client.CommittedModel
	Rows  *client.Rows
	// ID, if not empty, names a column that identifies the rows.
	ID string
	// Scores yields the answer to each row, as often as it is called. It is nil for an exam.
	Scores iter.Seq2[csvask.Recorded, error]
}

// eachScore calls f for each row that has an answer. It clears labels that the model lacks, because
// other programs may respell them.
func (t *Table) eachScore(ctx context.Context, f func(number int, a csvask.Recorded)) error {
	n, module, labels := 0, t.Model.Module().String(), make(map[string]string)
	for _, label := range t.Model.Manifest().Answer.Labels {
		labels[csvask.Cell(label)], labels[label] = label, label
	}
	for a, err := range t.Scores {
		switch n, a.Label = n+1, labels[a.Label]; {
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

// Sample returns the ascending numbers of up to n rows. They are drawn uniformly from those that
// have a score or, in an exam, from those that the model accepts.
func (t *Table) Sample(ctx context.Context, n int) (numbers []int, err error) {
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
}

// Excerpt returns the rows with some ascending numbers, which must all have a score.
func (t *Table) Excerpt(ctx context.Context, numbers []int) (*Excerpt, error) {
	var invalid error
	e, ids, column := new(Excerpt), make(map[int]string), slices.Index(t.Rows.Columns, t.ID)
	err := t.eachRow(ctx, numbers[0], numbers[len(numbers)-1], func(number int, row client.Row) {
		if number == numbers[len(e.Requests)] {
			if 0 <= column && column < len(row.Cells) {
				ids[number] = row.Cells[column]
			}
			if e.Requests = append(e.Requests, row.Request); row.Err != nil && invalid == nil {
				invalid = fmt.Errorf("row %d: %w", number, row.Err)
			}
		}
	})
	if err = errors.Join(err, invalid); err != nil || t.Scores == nil {
		return e, err
	}
	err = t.eachScore(ctx, func(number int, a csvask.Recorded) {
		if i := len(e.Answers); i < len(numbers) && number == numbers[i] {
			if e.Answers = append(e.Answers, a); !sameID(ids[number], a.ID) {
				invalid = fmt.Errorf("%w: row %d has the %s %.40q, but its score has %.40q; sort both "+
					"files alike", client.ErrUsage, number, t.ID, ids[number], a.ID)
			}
		}
	})
	if i := len(e.Answers); err == nil && i < len(numbers) {
		err = fmt.Errorf("%w: row %d has no recorded score", client.ErrUsage, numbers[i])
	}
	return e, cmp.Or(err, invalid)
}

// sameID reports whether a row and a score can belong together. Spreadsheets respell numbers.
func sameID(row, score string) bool {
	a, errA := strconv.ParseFloat(row, 64)
	b, errB := strconv.ParseFloat(score, 64)
	return score == "" || score == row || score == csvask.Cell(row) ||
		errA == nil && errB == nil && a == b
}

// Files returns the excerpt as two tables in JSON Lines.
func (e *Excerpt) Files() (rows, scores []byte, err error) {
	var r, s bytes.Buffer
	for i, a := range e.Answers {
		fields := map[string]any{"module": a.Module, "answer": a.Label}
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
