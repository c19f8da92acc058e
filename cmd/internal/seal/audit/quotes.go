package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// Signed is the part of a [Verdict] that only recorded quotes have.
type Signed struct {
	// Compared counts the quotes that were compared, of which a row can have several.
	Compared int `json:"compared"`
	// OtherRows counts the certificate's rows that a verdict on one quote leaves out.
	OtherRows int `json:"other_rows,omitempty"`
	// OutputTolerance is that of the outputs, before they are decoded.
	OutputTolerance float64 `json:"output_tolerance"`
	// Imported is [client.CommittedModel.Imported].
	Imported bool `json:"imported"`
}

// Evidence is the quote of a [Row].
type Evidence struct {
	File    string                  `json:"file"`
	Signers []abi.Address           `json:"signers"`
	Outputs []client.ComparedOutput `json:"outputs"`
}

// JudgeQuotes compares a certificate with a record, or with the file of one quote.
//
// A record changes after its sample is drawn, so quotes are found by their keys instead of their
// numbers. All quotes with a row's keys must match. Otherwise an author who has seen the request
// could apply with the same row, and have an honest answer compared in place of the sampled one.
func JudgeQuotes(ctx context.Context, c *client.Certificate, path string) (*Verdict, error) {
	v := newVerdict(c)
	v.Quotes = &Signed{Imported: c.Model.Imported()}
	for _, number := range c.Rows {
		v.Rows = append(v.Rows, Row{
			Row: number, Undecided: true, Difference: "undecided: no scored quote has its values",
		})
	}

	err := quotes.Walk(ctx, path, func(file string, header *client.Quote) error {
		indices := c.RowsOf(header)
		if len(indices) == 0 || header.Result.Status != quote.Scored {
			return nil
		}
		return v.addQuote(ctx, c, file, indices)
	})
	if err != nil {
		return nil, err
	}
	if v.Quotes.Compared == 0 {
		return nil, fmt.Errorf("%w: %s has no scored quote with a certified row, from the module %s "+
			"of the author %s", client.ErrVerification, display.Plain(path), v.Module, v.Author)
	}

	// One quote is judged alone, and says nothing about the rest of a sample.
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		v.Rows = slices.DeleteFunc(v.Rows, func(r Row) bool { return r.Quote == nil })[:1]
		v.Sampled = false
		v.Quotes.OtherRows = len(c.Rows) - 1
	}
	v.summarize()
	return v, nil
}

// addQuote compares a quote with the rows that have its keys. A row keeps its first mismatch.
func (v *Verdict) addQuote(
	ctx context.Context, c *client.Certificate, file string, indices []int,
) error {
	q, err := quotes.Read(file)
	if err != nil {
		return err
	}

	// Rows with the same keys have the same proven outputs.
	compared, err := c.CompareQuote(ctx, indices[0], q)
	if err != nil {
		return fmt.Errorf("%s: %w", display.Plain(file), err)
	}
	v.Quotes.Compared++
	v.Quotes.OutputTolerance = compared.Tolerance

	row := quoteRow(q.Result, compared)
	row.Quote.File = file
	if !row.Match {
		row.Difference = row.quoteDifference(c.Model.ReasonGroups(), compared)
	}

	for _, i := range indices {
		if old := v.Rows[i]; old.Quote == nil || old.Match && !row.Match {
			row.Row = old.Row
			v.Rows[i] = row
		}
	}
	return nil
}

// quoteRow returns both results of a quote. Only the outputs decide whether it matches, because the
// module's decode is the author's.
func quoteRow(recorded quote.Result, compared *client.QuoteComparison) Row {
	differs := func(o client.ComparedOutput) bool { return !o.Match }
	certified := compared.Certified
	r := Row{
		Match:         !slices.ContainsFunc(compared.Outputs, differs),
		Quote:         &Evidence{Signers: compared.Signers, Outputs: compared.Outputs},
		RecordedLabel: recorded.Label, CertifiedLabel: certified.Answer.Label,
		Recorded: recorded.Scores, Certified: make(map[string]float64),
	}

	for _, n := range certified.Answer.Numbers {
		r.Certified[n.Name] = n.Value
	}
	if p := certified.Precision; p != nil {
		r.Tolerance = maps.Clone(p.Numbers)
		r.NearTie = p.Label == client.LabelOpen
	}
	if r.Match {
		maps.DeleteFunc(r.Tolerance, r.refutesTolerance)
	}
	if certified.Reasons != nil {
		r.RecordedReasons = append([]string{}, recorded.Reasons...)
		r.CertifiedReasons = append([]string{}, certified.Reasons.Main...)
	}
	return r
}

// refutesTolerance reports whether a number of a matching quote exceeds its tolerance. That follows
// from the module's decode, which the author can make look smoother than it is.
func (r Row) refutesTolerance(name string, tolerance float64) bool {
	const roundingMargin = 1.01
	recorded, ok := r.Recorded[name]
	return ok && math.Abs(recorded-r.Certified[name]) > roundingMargin*tolerance
}

// quoteDifference describes both results of a quote that does not match, and its worst output.
func (r Row) quoteDifference(groups []string, compared *client.QuoteComparison) string {
	var parts []string
	if err := compared.Certified.Err; err != nil {
		parts = append(parts, "the model gives no answer: "+err.Error())
	} else if r.labelsDiffer() {
		parts = append(parts, r.bothLabels())
	}

	if numbers := compared.Certified.Answer.Numbers; len(numbers) > 0 {
		n := slices.MaxFunc(numbers, func(a, b hostcall.Number) int {
			// Probabilities differ by equal amounts, and rounding should not choose among them.
			return cmp.Compare(float32(math.Abs(r.Recorded[a.Name]-a.Value)),
				float32(math.Abs(r.Recorded[b.Name]-b.Value)))
		})

		text := fmt.Sprintf("%q: recorded %.7g, certified %.7g", n.Name, r.Recorded[n.Name], n.Value)
		if tolerance, known := r.Tolerance[n.Name]; known {
			text += fmt.Sprintf(" ± %.2g", tolerance)
		}
		parts = append(parts, text)
	}
	if r.reasonsDiffer() {
		parts = append(parts, r.bothReasons())
	}

	distance := func(o client.ComparedOutput) float64 { return math.Abs(o.Quoted - o.Certified) }
	worst := slices.MaxFunc(compared.Outputs, func(a, b client.ComparedOutput) int {
		return cmp.Compare(distance(a), distance(b))
	})
	parts = append(parts, fmt.Sprintf("%s is off by %.1f times the tolerance",
		outputName(worst.Name, groups), distance(worst)/compared.Tolerance))
	return strings.Join(parts, "; ")
}

func outputName(output string, groups []string) string {
	for i, group := range groups {
		if output == about.ReasonOutput(i) {
			return fmt.Sprintf("the reason %q", group)
		}
	}
	return fmt.Sprintf("the output %q", output)
}
