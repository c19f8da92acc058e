package audit

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// A Verdict compares recorded answers with those of a valid certificate.
type Verdict struct {
	Brain     string      `json:"brain"`
	Version   string      `json:"version"`
	Module    abi.Digest  `json:"module"`
	Author    abi.Address `json:"author"`
	Request   abi.Digest  `json:"request"`
	Requester abi.Address `json:"requester"`
	// Outdated is that of [client.Certificate].
	Outdated  bool `json:"outdated,omitempty"`
	TableRows int  `json:"table_rows"`
	Sampled   bool `json:"sampled"`
	// Matches counts the rows that match. Tolerance is the largest of any compared number.
	Matches   int     `json:"matches"`
	Tolerance float64 `json:"tolerance"`
	// Tolerances has the largest tolerance of each number, in that number's unit. It lacks the numbers
	// that have none in some row.
	Tolerances map[string]float64 `json:"tolerances"`
	// Unnoticed is the share of wrong rows that a sample of this size misses once in 20 times. It is
	// set if all rows of a sample match.
	Unnoticed float64 `json:"unnoticed_share,omitempty"`
	// NotCompared has the parts of [Row.NotCompared] that any row has.
	NotCompared []string `json:"not_compared"`
	Rows        []Row    `json:"rows"`
	// Quotes is nil unless the answers are recorded quotes.
	Quotes *Signed `json:"quotes,omitempty"`
	// Unanswered has the user's other requests to the author that have no certificate.
	Unanswered []client.UnansweredRequest `json:"unanswered,omitempty"`
}

// A Row has both answers to a row. Its maps have the numbers that were recorded.
type Row struct {
	Row            int    `json:"row"`
	Match          bool   `json:"match"`
	RecordedLabel  string `json:"recorded_label,omitempty"`
	CertifiedLabel string `json:"certified_label,omitempty"`
	// NearTie reports that scores within the tolerance could have another label.
	NearTie   bool               `json:"near_tie,omitempty"`
	Recorded  map[string]float64 `json:"recorded"`
	Certified map[string]float64 `json:"certified"`
	Tolerance map[string]float64 `json:"tolerance"`
	// CertifiedReasons has the main reasons, and is nil if the model gives none. RecordedReasons is
	// nil unless they were compared.
	RecordedReasons  []string `json:"recorded_reasons,omitzero"`
	CertifiedReasons []string `json:"certified_reasons,omitzero"`
	// NotCompared names the parts that Match does not cover: "scores", "labels", "reasons" or
	// "identifiers".
	NotCompared []string `json:"not_compared,omitempty"`
	// Difference describes the differences of a row that does not match.
	Difference string `json:"difference,omitempty"`
	// Undecided reports that such a row is not shown to be wrong either.
	Undecided bool `json:"undecided,omitempty"`
	// Quote is nil unless the recorded answer is a quote.
	Quote *Evidence `json:"quote,omitempty"`
}

// unbounded returns the recorded numbers that have no tolerance, in any order.
func (r Row) unbounded() (names []string) {
	for name := range r.Recorded {
		if _, bounded := r.Tolerance[name]; !bounded {
			names = append(names, name)
		}
	}
	return names
}

// Judge compares a certificate with the challenged table, or with its [Excerpt].
func (t *Table) Judge(ctx context.Context, c *client.Certificate) (*Verdict, error) {
	numbers := slices.Clone(c.Rows)
	if n := t.Rows.Len(); n == len(numbers) {
		for i := range numbers {
			numbers[i] = i + 1
		}
	} else if n != c.TableRows {
		return nil, fmt.Errorf("%w: the table has %d rows; give the challenged one, which has %d, or "+
			"only the %d certified rows", client.ErrUsage, n, c.TableRows, len(numbers))
	}
	e, err := t.Excerpt(ctx, numbers)
	if err != nil {
		return nil, err
	}
	replies, err := c.Answers(ctx, e.Requests)
	if err != nil {
		return nil, err
	}
	m, v := c.Model, newVerdict(c)
	for i, reply := range replies {
		pair := comparison{
			recorded: e.Answers[i], certified: reply, labels: m.Manifest().Answer.Labels,
			reasonsAllowed: c.AllowsReasons(i, e.Answers[i].Reasons), identified: e.identified[i],
		}
		row := pair.run()
		row.Row = c.Rows[i]
		v.Rows = append(v.Rows, row)
	}
	v.summarize()
	return v, nil
}

// newVerdict returns a verdict without rows.
func newVerdict(c *client.Certificate) *Verdict {
	m := c.Model
	return &Verdict{
		Brain: m.Name(), Version: m.Manifest().Version, Module: m.Module(), Author: m.Author,
		Request: c.Request, Requester: c.Requester, Outdated: c.Outdated, TableRows: c.TableRows,
		Sampled: c.Sampled,
	}
}

// summarize sets the fields that follow from the rows.
func (v *Verdict) summarize() {
	v.Tolerances = make(map[string]float64)
	for _, row := range v.Rows {
		if row.Match {
			v.Matches++
		}
		for name, tolerance := range row.Tolerance {
			v.Tolerance = max(v.Tolerance, tolerance)
			v.Tolerances[name] = max(v.Tolerances[name], tolerance)
		}
	}
	for _, row := range v.Rows {
		for _, name := range row.unbounded() {
			delete(v.Tolerances, name)
		}
	}

	parts := []string{partScores, partLabels, partReasons, partIdentifiers}
	v.NotCompared = slices.DeleteFunc(parts, func(part string) bool { return v.omitted(part) == 0 })

	if k := len(v.Rows); v.Sampled && !v.Outdated && v.Matches == k && k < v.TableRows {
		v.Unnoticed = UnnoticedShare(k)
	}
}

// UnnoticedShare returns the share of wrong rows that n distinct, random rows miss once in 20
// times.
func UnnoticedShare(n int) float64 { return 1 - math.Pow(0.05, 1/float64(n)) }

// omitted counts the rows in which a part was not compared.
func (v *Verdict) omitted(part string) (n int) {
	for _, row := range v.Rows {
		if slices.Contains(row.NotCompared, part) {
			n++
		}
	}
	return n
}

// refuted counts the rows that are shown to be wrong.
func (v *Verdict) refuted() (n int) {
	for _, row := range v.Rows {
		if !row.Match && !row.Undecided {
			n++
		}
	}
	return n
}

// Err returns an error unless all rows match.
func (v *Verdict) Err() error {
	if v.Matches == len(v.Rows) {
		return nil
	}
	if v.Quotes != nil && v.refuted() > 0 {
		return fmt.Errorf("%w: the certificate is valid, and refutes the signed answers to %d of its "+
			"%d rows", client.ErrVerification, v.refuted(), len(v.Rows))
	}
	if v.Quotes != nil {
		return fmt.Errorf("%w: the certificate is valid, but %d of its %d rows have no quote; name the "+
			"challenged record or its --excerpt. If quotes were erased, name the file of each other one",
			client.ErrVerification, len(v.Rows)-v.Matches, len(v.Rows))
	}
	return fmt.Errorf("%w: the certificate is valid, but does not confirm %d of %d recorded "+
		"answers; check that yours are in the table's order, with all their digits and the "+
		"model's names for labels and reasons",
		client.ErrVerification, len(v.Rows)-v.Matches, len(v.Rows))
}

// Grade counts the certified labels of an exam that are right. The certificate must have every row
// that the model accepts.
func Grade(ctx context.Context, c *client.Certificate, exam *client.Rows) (*gateway.Grade, error) {
	want, err := c.Model.ExpectedLabels(exam)
	if err != nil {
		return nil, err
	}
	var requests [][]byte
	for i, row := range exam.List {
		if _, ok := slices.BinarySearch(c.Rows, i+1); ok && row.Err == nil {
			requests = append(requests, row.Request)
		} else if row.Err == nil && c.Model.Check(ctx, row.Request) == nil {
			return nil, fmt.Errorf("%w: the certificate lacks row %d; challenge the exam's file with --all",
				client.ErrUsage, i+1)
		}
	}
	replies, err := c.Answers(ctx, requests)
	grade := &gateway.Grade{Rows: len(want)}
	for i, r := range replies {
		if r.Err == nil && r.Answer.Label == want[c.Rows[i]-1] {
			grade.Right++
		}
		if r.Err == nil && r.Precision.Label != client.LabelSettled {
			grade.Close++
		}
	}
	return grade, err
}
