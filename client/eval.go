package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// EvalRow is one line of an evaluation file in JSON. A request that is a JSON string stands for
// plain text. [Brain.ReadRows] reads other files, too.
type EvalRow struct {
	Request json.RawMessage `json:"request"`
	Label   string          `json:"label"`
}

// EvalReport compares plain and encrypted answers over many rows. Fractions lie in 0..1.
type EvalReport struct {
	Rows int `json:"rows"`
	// AccuracyPlain is the accuracy of the registered Program evaluated on plaintext.
	AccuracyPlain     float64 `json:"accuracy_plain"`
	AccuracyEncrypted float64 `json:"accuracy_encrypted"`
	// Agreement is the fraction of rows where both give the same label.
	Agreement float64 `json:"agreement"`
	// Number has the errors of a Brain that answers a number; the fractions above are 0 then.
	Number *NumberScore `json:"number,omitempty"`
	// Original compares with the answers of another model, if the table has them.
	Original *OriginalScore `json:"original,omitempty"`
	// Timings holds the percentiles of each phase.
	Timings map[string]Percentiles `json:"timings_ms"`
	// UploadBytesMax is the largest upload of one row, without keys.
	UploadBytesMax int64 `json:"upload_bytes_max"`
	// Unanswered lists, in order, the expected labels that never occurred in an answer. They may be
	// spelled differently from the Brain's, in which case the accuracies are meaningless.
	Unanswered []string `json:"labels_unanswered,omitempty"`
	// Refused are the rows that are not valid requests, or that the Brain cannot read. Rows does not
	// count them.
	Refused []RefusedRow `json:"refused,omitempty"`
	// Price is the total price of all questions, in units; empty if they were free.
	Price string `json:"price,omitempty"`
}

// RefusedRow says why a row has no answer.
type RefusedRow struct {
	Line   int    `json:"line"`
	Reason string `json:"reason"`
}

// Percentiles are taken over the rows, in milliseconds, by the nearest-rank method.
type Percentiles struct {
	P50 float64 `json:"p50"`
	P95 float64 `json:"p95"`
}

// Eval asks the Brain every row of a table that [Brain.ReadRows] reads, encrypted and plain, and
// compares. limit 0 means all rows; progress, if not nil, is called after each.
func (b *Brain) Eval(
	ctx context.Context, rows io.Reader, limit int, progress func(done int),
) (*EvalReport, error) {
	table, err := b.ReadRows(rows, RowOptions{Limit: limit})
	if err != nil {
		return nil, err
	}
	return b.EvalRows(ctx, table, progress)
}

// EvalRows is [Brain.Eval] for a table that was already read. It reports an unknown label before
// sending any question. A row that the Brain cannot read is counted as refused, and the others are
// asked.
func (b *Brain) EvalRows(
	ctx context.Context, table *Rows, progress func(done int),
) (*EvalReport, error) {
	if err := b.needsModel(); err != nil {
		return nil, err
	}
	labels, err := b.ExpectedLabels(table)
	if err != nil {
		return nil, err
	}
	originals, err := b.originals(table)
	if err != nil {
		return nil, err
	}
	target, err := b.target(table)
	if err != nil {
		return nil, err
	}
	s := score{
		report: &EvalReport{Timings: make(map[string]Percentiles)}, samples: make(map[string][]float64),
		asked: make(map[string]bool), answered: make(map[string]bool), target: target,
	}
	for i, row := range table.List {
		refused := row.Err
		if refused == nil {
			refused, err = b.evalRow(ctx, table, i, labels[i], originals[i], &s)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", row.Line, err)
			}
		}
		if refused != nil {
			s.report.Refused = append(s.report.Refused, RefusedRow{row.Line, refused.Error()})
		}
		if progress != nil {
			progress(i + 1)
		}
	}
	if s.report.Rows == 0 && len(s.report.Refused) > 0 {
		first := s.report.Refused[0]
		return nil, fmt.Errorf("%w: all %d rows were refused; line %d: %s", ErrUsage,
			len(s.report.Refused), first.Line, first.Reason)
	}
	return s.finish()
}

// evalRow evaluates one row. refused is set if the row itself is why there is no answer.
func (b *Brain) evalRow(
	ctx context.Context, table *Rows, i int, label, original string, s *score,
) (refused, err error) {
	// A row that the module refuses has to be sent like any other, so this comes first.
	got, askErr := b.AskRow(ctx, table, i)
	want, err := b.Plain(ctx, table.List[i].Request)
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case b.language == nil && errors.Is(askErr, ErrNoAnswer): // it may depend on the scores
		return askErr, nil
	case b.language == nil && askErr != nil && !errors.Is(askErr, ErrUsage):
		return nil, askErr // also for a refused row, which a failing node could otherwise detect
	case err != nil: // no node took part in this
		return err, nil
	case errors.As(askErr, new(*runtime.RunError)): // nor in this
		return askErr, nil
	case askErr != nil:
		return nil, askErr
	}
	if b.numeric() {
		if err := s.addNumber(label, want, got.Answer); err != nil {
			return err, nil
		}
	}
	s.add(label, want.Label, got)
	if original != "" {
		s.addOriginal(original, want, got.Answer)
	}
	return nil, nil
}

// score accumulates the figures of an [EvalReport].
type score struct {
	report  *EvalReport
	samples map[string][]float64
	// plain, encrypted and agree count rows.
	plain, encrypted, agree int
	// asked are the labels of the rows, answered those of the answers.
	asked, answered map[string]bool
	price           typed.Amount
	// target is the number that is compared, empty for a Brain that answers labels.
	target string
}

func (s *score) add(label, want string, got *Result) {
	s.report.Rows++
	s.asked[label], s.answered[want], s.answered[got.Answer.Label] = true, true, true
	s.plain += count(want == label)
	s.encrypted += count(got.Answer.Label == label)
	s.agree += count(want == got.Answer.Label)
	if price, err := typed.ParseAmount(got.Price); err == nil {
		s.price += price
		s.report.Price = s.price.String()
	}
	s.report.UploadBytesMax = max(s.report.UploadBytesMax, got.Bytes.Upload)
	got.Timings.each(func(phase string, ms float64) {
		s.samples[phase] = append(s.samples[phase], ms)
	})
}

func (s *score) finish() (*EvalReport, error) {
	r := s.report
	if r.Rows == 0 {
		return nil, fmt.Errorf("%w: the file has no rows", ErrUsage)
	}
	n := float64(r.Rows)
	if r.Number != nil {
		r.Number.finish(n)
		clear(s.asked) // no label is right
		s.plain, s.encrypted, s.agree = 0, 0, 0
	}
	if r.Original != nil {
		r.Original.finish()
	}
	r.AccuracyPlain = float64(s.plain) / n
	r.AccuracyEncrypted = float64(s.encrypted) / n
	r.Agreement = float64(s.agree) / n
	for phase, ms := range s.samples {
		r.Timings[phase] = percentiles(ms)
	}
	maps.DeleteFunc(s.asked, func(label string, _ bool) bool { return s.answered[label] })
	r.Unanswered = slices.Sorted(maps.Keys(s.asked))
	return r, nil
}

func (t *Timings) each(f func(phase string, ms float64)) {
	f("encode", t.Encode)
	f("keygen", t.Keygen)
	f("encrypt", t.Encrypt)
	f("upload", t.Upload)
	f("queue", t.Queue)
	f("infer", t.Infer)
	f("execute", t.Execute)
	f("attest", t.Attest)
	f("download", t.Download)
	f("decrypt", t.Decrypt)
	f("total", t.Total)
}

func percentiles(ms []float64) Percentiles {
	slices.Sort(ms)
	rank := func(p float64) float64 {
		return ms[max(0, int(math.Ceil(p*float64(len(ms))))-1)]
	}
	return Percentiles{P50: rank(0.50), P95: rank(0.95)}
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}
