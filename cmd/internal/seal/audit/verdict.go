package audit

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

// A Verdict compares recorded scores with those of a valid certificate.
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
	// Unnoticed is the share of wrong rows that a sample of this size misses once in 20 times. It is
	// set if all rows of a sample match.
	Unnoticed float64 `json:"unnoticed_share,omitempty"`
	Rows      []Row   `json:"rows"`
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
	// Difference describes the largest difference of a row that does not match.
	Difference string `json:"difference,omitempty"`
	// Undecided reports that such a row is not shown to be wrong either.
	Undecided bool `json:"undecided,omitempty"`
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
	m := c.Model
	v := &Verdict{
		Brain: m.Name(), Version: m.Manifest().Version, Module: m.Module(), Author: m.Author,
		Request: c.Request, Requester: c.Requester, Outdated: c.Outdated, TableRows: c.TableRows,
		Sampled: c.Sampled,
	}
	for i, reply := range replies {
		row := compare(e.Answers[i], reply)
		if row.Row, row.Match = c.Rows[i], row.Difference == ""; row.Match {
			v.Matches++
		}
		for _, tolerance := range row.Tolerance {
			v.Tolerance = max(v.Tolerance, tolerance)
		}
		v.Rows = append(v.Rows, row)
	}
	if k := len(v.Rows); v.Sampled && !v.Outdated && v.Matches == k && k < v.TableRows {
		v.Unnoticed = UnnoticedShare(k)
	}
	return v, nil
}

// UnnoticedShare returns the share of wrong rows that n distinct, random rows miss once in 20
// times.
func UnnoticedShare(n int) float64 { return 1 - math.Pow(0.05, 1/float64(n)) }

// compare returns the answers and the difference of a row.
func compare(recorded csvask.Recorded, certified client.Reply) Row {
	const float32Error = 1e-7 // Scores are often saved with 32 bits.
	r := Row{
		RecordedLabel: recorded.Label, CertifiedLabel: certified.Answer.Label, Recorded: recorded.Numbers,
		Certified: make(map[string]float64), Tolerance: make(map[string]float64),
	}
	if certified.Err != nil {
		r.Difference = "the model gives no answer: " + certified.Err.Error()
		return r
	}
	r.NearTie = certified.Precision.Label == client.LabelOpen
	var parts []string
	if r.RecordedLabel != "" && r.RecordedLabel != r.CertifiedLabel {
		both := fmt.Sprintf("recorded %q, certified %q", r.RecordedLabel, r.CertifiedLabel)
		if !r.NearTie {
			parts = append(parts, both)
		} else if len(r.Recorded) == 0 {
			r.Undecided, r.Difference = true, "undecided: "+both+", but the stated error allows either"
			return r
		}
	}
	labels, largest := len(parts), 0.0
	for _, name := range slices.Sorted(maps.Keys(r.Recorded)) {
		want, _ := certified.Answer.Get(name)
		tolerance, bounded := certified.Precision.Numbers[name]
		if !bounded {
			r.Undecided, r.Difference = true, fmt.Sprintf("undecided: %q has no stated error", name)
			return r
		}
		r.Certified[name], r.Tolerance[name] = want, tolerance+float32Error*math.Abs(want)
		// Probabilities differ by equal amounts, and rounding should not choose among them.
		if excess := math.Abs(r.Recorded[name]-want) - r.Tolerance[name]; excess > 1.01*largest {
			largest, parts = excess, append(parts[:labels], fmt.Sprintf(
				"%q: recorded %.7g, certified %.7g ± %.2g", name, r.Recorded[name], want, tolerance))
		}
	}
	r.Difference = strings.Join(parts, "; ")
	return r
}

// text returns the row's difference, or else the parts of its answer that were compared.
func (r Row) text() string {
	if !r.Match {
		return r.Difference
	}
	text := "matches"
	if r.RecordedLabel != "" {
		text += fmt.Sprintf(" label %q", r.CertifiedLabel)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Certified)) {
		text += fmt.Sprintf("  %s %.5g", name, r.Certified[name])
	}
	if r.NearTie {
		text += "  (a near tie: the label could differ)"
	}
	return text
}

// Lines returns the verdict for people. The lines contain texts of the module.
func (v *Verdict) Lines() []string {
	lines := []string{
		fmt.Sprintf("%d of %d certified rows match %s, version %s", v.Matches, len(v.Rows), v.Brain,
			v.Version),
	}
	const shownMax = 10
	var numbers []int
	for _, r := range v.Rows {
		if numbers = append(numbers, r.Row); !r.Match || !v.Sampled && len(v.Rows) <= shownMax {
			lines = append(lines, fmt.Sprintf("  row %-5d %s", r.Row, r.text()))
		}
	}
	if !v.Sampled && len(v.Rows) > shownMax {
		lines = append(lines, "  rows      "+Ranges(numbers))
	}
	lines = append(lines, "  module    "+v.Module.String(), "  author    "+v.Author.String(),
		fmt.Sprintf("  request   %.19s by %s", v.Request, v.Requester),
		fmt.Sprintf("  tolerance at most %.2g", v.Tolerance))
	if v.Unnoticed > 0 {
		lines = append(lines, fmt.Sprintf("The requester sampled these from %d rows. Wrong scores in "+
			"up to %.1f %% of them could have gone unnoticed, at 95 %% confidence.", v.TableRows,
			math.Ceil(1000*v.Unnoticed)/10))
	}
	return append(lines,
		"This proves the committed model's scores for these rows, not the encrypted run.")
}

// Err returns an error unless all rows match.
func (v *Verdict) Err() error {
	if v.Matches == len(v.Rows) {
		return nil
	}
	return fmt.Errorf("%w: the certificate is valid, but does not confirm %d of %d recorded "+
		"answers; check that yours are in the table's order and have all their digits",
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
