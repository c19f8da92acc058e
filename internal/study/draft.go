package study

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// draftValuesMax bounds the values of a choice in a draft.
	draftValuesMax = 12
	// madeUpRowsMax is the most rows of an example whose rare values a draft still lists. Nearly all
	// values of such a table are rare.
	madeUpRowsMax = 20
	// bothTermsMax is the most predictors for which the vector has room for two regressions.
	bothTermsMax = 48
)

// Draft is the outline of a study.
type Draft struct {
	Name string
	// Sites can be empty; see [ParseDraft].
	Sites []abi.Address
	Ends  time.Time
	// Epsilon, if not 0, makes the study private.
	Epsilon float64
	// Notice, if not nil, receives sentences about what the draft publishes or omits.
	Notice func(string)
}

func (d Draft) noticef(format string, args ...any) {
	if d.Notice != nil {
		d.Notice(fmt.Sprintf(format, args...))
	}
}

// Like returns a study file with the columns of an example table, a count of each choice, the mean
// of each number, and a regression of the last column on the others, within sites and across them.
// A study file is public, so it omits the columns that look like identifiers or free text, and
// returns their names. Ranges are rounded outwards, and so do not show the example's extremes.
// Values with fewer than three rows are omitted too.
//
// A private study instead has cuts in place of ranges, and counts each pair of columns.
func (d Draft) Like(example io.Reader, o ReadOptions) (file []byte, omitted []string, err error) {
	raw, err := io.ReadAll(io.LimitReader(example, ingest.TableBytesMax+1))
	if err != nil {
		return nil, nil, err
	}
	f, err := ingest.Open(raw, o.Encoding, o.Sheet)
	if err != nil {
		return nil, nil, err
	}
	t, err := f.Guess("age,sex,ill")
	if err != nil {
		return nil, nil, err
	}
	d.noticeUnread(t)

	decimal := o.Decimal
	if decimal == 0 {
		if decimal, err = exampleDecimal(t); err != nil {
			return nil, nil, err
		}
	}

	s := new(Study)
	s.Columns, omitted = d.columns(t, decimal)
	if len(s.Columns) == 0 {
		return nil, nil, errors.New("no column of the example has numbers or a few repeated values")
	}

	if d.Epsilon > 0 {
		omitted = append(omitted, s.fitPairs(d)...)
		d.noticef("The values and cuts come from the example, and will be public without noise. Use an " +
			"example that is public or made up, or replace them.")
	} else if len(t.Rows) <= madeUpRowsMax && len(s.choices(s.names())) > 0 {
		d.noticef("The example has only %d rows, so the draft lists all their values. They will be "+
			"public: check that the rows are made up.", len(t.Rows))
	}

	file = d.format(s)
	if _, err := ParseDraft(file); err != nil {
		return nil, nil, fmt.Errorf("the draft would be invalid: %w", err)
	}
	return file, omitted, nil
}

// noticeUnread names the sheets, rows and cells of an example that the draft does not use.
func (d Draft) noticeUnread(t *ingest.Table) {
	if notice := t.SheetNotice(); notice != "" {
		d.noticef("Of the example, %s; --sheet chooses another.", notice)
	}
	for _, text := range t.LayoutWarnings() {
		d.noticef("In the example, %s.", text)
	}

	var u unread
	var surplus lineList
	for _, row := range t.Rows {
		if isTotal(row) {
			u.totals.add(row)
			continue
		}

		u.addNameless(t.Columns, row)
		if len(row) > len(t.Columns) && t.Sheet == "" {
			surplus.add(row)
		}
	}

	if surplus.count > 0 {
		d.noticef("The header has too few names for %s. A study cannot read such a row: name each "+
			"column, and quote any cell that contains the separator.", &surplus)
	}
	for _, note := range u.notes() {
		d.noticef("%s", note)
	}
}

// Poll returns the file of a study of people for a list with n members, with a sample question.
func (d Draft) Poll(issuer abi.Address, list abi.Digest, n int, aggregators []string) []byte {
	return fmt.Appendf(nil, `{
  "study": 1,
  "name": %q,
  "purpose": "Describe the purpose here; each member reads it before consenting",
  "issuer": "%s",
  "members": "%s",
  "aggregators": [%s],
  "minimum": %d,
  "most": %d,
  "ends": %q,
  "pay": "0",
  "columns": [{"name": "motion", "question": %q, "values": ["yes", "no"]}],
  "analyses": [{"count": ["motion"]}]
}
`, slug(d.Name), issuer, list, quoted(aggregators...), min(max(n/2, PeopleMin), PeopleDefault),
		min(n, PeopleMax), d.Ends.Format(time.DateOnly), DraftQuestion)
}

// DraftQuestion is the placeholder for the question in a drafted poll.
const DraftQuestion = "Write the question here"

// identifier reports whether a column's name suggests that it identifies a person.
func identifier(name string) bool {
	known := strings.Fields("id name surname email phone address zip postcode mrn ssn")
	return strings.HasSuffix(name, "ID") && name != strings.ToUpper(name) ||
		slices.ContainsFunc(strings.Split(slug(name), "-"), func(word string) bool {
			return slices.Contains(known, word)
		})
}

// exampleDecimal infers the decimal separator from the columns that a draft may declare as numbers.
func exampleDecimal(t *ingest.Table) (ingest.Decimal, error) {
	var columns []ingest.Notation
	for i, header := range t.Columns {
		var notation ingest.Notation
		numeric := !identifier(header.Text)
		for _, row := range t.Rows {
			if numeric && !missing(row[i].Text) && !isTotal(row) {
				_, err := ingest.Number(row[i].Text, '.')
				numeric = err == nil
				notation.Add(row[i])
			}
		}
		if numeric {
			columns = append(columns, notation)
		}
	}
	return ingest.InferDecimal(columns, ingest.UsualDecimal(t.Separator, t.Sheet))
}

// roundBound returns a power of ten times 1, 2 or 5 that leaves room above v, or 0 if v is not
// positive.
func roundBound(v float64) float64 {
	for exponent := -15; v > 0; exponent++ {
		for _, digit := range []string{"1e", "2e", "5e"} {
			if bound, _ := strconv.ParseFloat(digit+strconv.Itoa(exponent), 64); bound >= 1.5*v {
				return bound
			}
		}
	}
	return 0
}

// quoted returns texts as JSON strings with commas between them.
func quoted(texts ...string) string {
	var list []string
	for _, text := range texts {
		var b strings.Builder
		e := json.NewEncoder(&b)
		e.SetEscapeHTML(false)
		_ = e.Encode(text) //nolint:errchkjson // A string always encodes.
		list = append(list, strings.TrimSpace(b.String()))
	}
	return strings.Join(list, ", ")
}

// analyses returns the analyses of a draft, as JSON.
func (d Draft) analyses(s *Study) (analyses []string) {
	if d.Epsilon > 0 && len(s.Columns) > 1 {
		return []string{fmt.Sprintf(`{"pairs": [%s]}`, quoted(s.names()...))}
	}

	for _, c := range s.Columns {
		if c.Range == nil {
			analyses = append(analyses, fmt.Sprintf(`{"count": [%s]}`, quoted(c.Name)))
		} else {
			analyses = append(analyses, fmt.Sprintf(`{"mean": %s}`, quoted(c.Name)))
		}
	}

	last := len(s.Columns) - 1
	kind, on := Logistic, s.names()[:last]
	if s.Columns[last].Range != nil {
		kind = Linear
	}
	if last > 0 && len(s.Columns[last].Values) <= 2 && len(s.terms(on)) < CoefficientsMax {
		regression := fmt.Sprintf(`{%q: %s, "on": [%s]`, kind, quoted(s.Columns[last].Name),
			quoted(on...))
		if len(s.terms(on)) <= bothTermsMax {
			analyses = append(analyses, regression+"}")
		}
		analyses = append(analyses, regression+`, "by_site": true}`)
	}
	return analyses
}

// declaration returns a column as JSON.
func (c *Column) declaration() string {
	key, numbers := "range", c.Range
	if c.Cuts != nil {
		key, numbers = "cuts", c.Cuts
	}
	if numbers == nil {
		return fmt.Sprintf(`{"name": %s, "values": [%s]}`, quoted(c.Name), quoted(c.Values...))
	}

	texts := make([]string, len(numbers))
	for i, v := range numbers {
		texts[i] = formatNumber(v)
	}
	return fmt.Sprintf(`{"name": %s, %q: [%s]}`, quoted(c.Name), key, strings.Join(texts, ", "))
}

// format writes the file with one line for each site, column and analysis.
func (d Draft) format(s *Study) []byte {
	var sites, columns []string
	for _, site := range d.Sites {
		sites = append(sites, quoted(site.String()))
	}
	for _, c := range s.Columns {
		columns = append(columns, c.declaration())
	}

	version := `"study": 2`
	if d.Epsilon > 0 {
		version = "\"study\": 3,\n  \"epsilon\": " + formatNumber(d.Epsilon)
	}
	lines := func(items []string) string {
		if items == nil {
			return "[]"
		}
		return "[\n    " + strings.Join(items, ",\n    ") + "\n  ]"
	}
	return fmt.Appendf(nil, `{
  %s,
  "name": %q,
  "purpose": "Describe the purpose here; each site reads it before it consents",
  "sites": %s,
  "ends": %q,
  "pay": "0",
  "columns": %s,
  "analyses": %s
}
`, version, slug(d.Name), lines(sites), d.Ends.Format(time.DateOnly), lines(columns),
		lines(d.analyses(s)))
}
