// Package report presents the results of a study as text for a terminal, as CSV and as HTML.
//
// It only formats: every estimate, interval and p value comes from [study.Study.Solve]. The texts
// of a study are written by its owner, so each format escapes them.
package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/synthetic"
)

// A Report is the results of one study.
type Report struct {
	Study   *study.Study
	Results *study.Results
	// ID is the study's name with its digest. It is empty in a rehearsal.
	ID string
	// Pooled, if not nil, has the results of the pooled rows. Text and HTML then show the pooled
	// estimate beside each coefficient.
	Pooled *study.Results
	// Names, if not nil, has the names of sites and aggregators, for HTML.
	Names map[abi.Address]string
	// Synthetic, if not nil, is a table that was drawn from the results of a private study.
	Synthetic *synthetic.Table
}

// A section is one analysis, as text and HTML show it.
type section struct {
	Title string
	Head  []string
	Rows  [][]string
	// Labels is the number of leading columns that name a row. The others hold numbers.
	Labels int
	// Plot is nil, or has a mark for each row.
	Plot *forest
	// Bars is nil, or has the bars beside each row.
	Bars [][]float64
	// Folded hides the section in HTML until the reader opens it.
	Folded bool
	Notes  []string
}

const intervalHead = "95 % interval"

// title returns the heading of the report.
func (r *Report) title() string {
	if r.ID == "" {
		return r.Study.Name + " (rehearsal)"
	}
	return r.ID
}

// size returns how many took part.
func (r *Report) size() string {
	if r.Study.People() {
		return counted(int64(r.Results.Contributors), "person", "people")
	}
	about := ""
	if r.Study.Private() {
		about = "about "
	}
	return about + counted(r.Results.Rows, "row", "rows") + " from " +
		counted(int64(r.Results.Contributors), "site", "sites")
}

// missing describes the rows that lack a value. It returns "" if there is nothing to say.
func (r *Report) missing() string {
	if r.Study.Version == 1 && !r.Study.People() {
		return "Rows with a missing value are left out; a study of version 1 does not count them."
	}
	var columns []string
	for _, c := range r.Study.Columns {
		if n := r.Results.Missing[c.Name]; n > 0 {
			columns = append(columns, fmt.Sprintf("%s in %d", r.label(c.Name), n))
		}
	}
	if columns == nil {
		return ""
	}
	return fmt.Sprintf("Values are missing in %s (%s). Those are left out, except where a heading "+
		"states more rows.", counted(r.Results.Incomplete, "further row", "further rows"),
		strings.Join(columns, ", "))
}

// label returns the text for a column. An empty name gives an empty text.
func (r *Report) label(name string) string {
	if c := r.Study.Column(name); c != nil {
		return cmp.Or(c.Label, name)
	}
	return name
}

// labelled returns the result of an analysis with labels in place of the columns' names.
func (r *Report) labelled(i int) *study.Result {
	a := r.Results.Analyses[i]
	a.Outcome, a.Columns = r.label(a.Outcome), slices.Clone(a.Columns)
	for k, name := range a.Columns {
		a.Columns[k] = r.label(name)
	}
	described := r.Study.Analyses[i]
	described.Outcome, described.On = a.Outcome, a.Columns
	if a.Title = described.String(); a.Fit != nil {
		a.Fit = r.labelledFit(*a.Fit)
	}
	return &a
}

// labelledFit returns a copy of f with labels in its terms and in its messages, which quote terms.
func (r *Report) labelledFit(f study.Fit) *study.Fit {
	labels := make(map[string]string)
	for _, c := range r.Study.Columns {
		if c.Values == nil {
			labels[c.Name] = r.label(c.Name)
		}
		for _, value := range c.Values {
			labels[c.Name+": "+value] = r.label(c.Name) + ": " + value
		}
	}
	var quoted []string
	for name, label := range labels {
		quoted = append(quoted, strconv.Quote(name), strconv.Quote(label))
	}
	relabel := strings.NewReplacer(quoted...).Replace
	out := f
	out.Problem, out.Terms, out.Omitted, out.Separated = relabel(f.Problem), nil, nil, nil
	for _, t := range f.Terms {
		label := r.label(t.Column)
		t.Name, t.Column = label+strings.TrimPrefix(t.Name, t.Column), label
		out.Terms = append(out.Terms, t)
	}
	for _, name := range f.Omitted {
		out.Omitted = append(out.Omitted, labels[name])
	}
	for _, text := range f.Separated {
		out.Separated = append(out.Separated, relabel(text))
	}
	return &out
}

// section returns analysis i. references adds a row for the first value of each predictor.
func (r *Report) section(i int, references bool) (s section) {
	a := r.labelled(i)
	switch {
	case r.Study.Private():
		s = r.noisyCounts(i)
	case a.Kind == study.Count:
		s = counts(a)
	case a.Kind == study.Mean:
		s = means(a)
	case r.Pooled != nil:
		s = regression(a, r.labelledFit(*r.Pooled.Analyses[i].Fit), references)
	default:
		s = regression(a, nil, references)
	}
	s.Title = fmt.Sprintf("%d. %s", i+1, a.Title)
	if a.Rows > 0 {
		s.Title += fmt.Sprintf(", in %d rows", a.Rows)
	}
	if a.Fit != nil && a.Fit.Approximate {
		s.Title += " (approximate)"
	}
	s.Notes = slices.Concat(r.questions(r.Study.Analyses[i]), s.Notes, r.withheld(i))
	return s
}

// withheld describes the rows that have the columns of analysis i, but that it does not use.
//
// A rehearsal knows their number. Otherwise it follows from the counts of missing values, which
// gives a lower bound if several of the columns have some.
func (r *Report) withheld(i int) []string {
	if r.Study.Private() {
		return nil
	}

	a := &r.Results.Analyses[i]
	usable, gaps := r.Results.Rows+r.Results.Incomplete, 0
	for _, name := range append([]string{a.Outcome}, a.Columns...) {
		usable -= r.Results.Missing[name]
		gaps += int(min(r.Results.Missing[name], 1))
	}
	if r.Pooled != nil {
		usable, gaps = max(r.Pooled.Analyses[i].Rows, r.Pooled.Rows), 0
	}

	rows := usable - max(a.Rows, r.Results.Rows)
	if rows <= 0 {
		return nil
	}
	text := "Withheld: "
	if gaps > 1 {
		text += "at least "
	}
	text += counted(rows, "row", "rows") + " with these columns. "

	if r.Study.Version == 1 {
		text += "A study of version 1 uses only complete rows."
	} else {
		text += "They lack other values, and a site's rows with the same gaps failed a disclosure check."
	}
	if r.Pooled != nil && a.Fit != nil {
		text += fmt.Sprintf(" The pooled fit has all %d rows.", usable)
	}
	return []string{text}
}

// questions returns the wording with which people were asked for the columns of an analysis.
func (r *Report) questions(a study.Analysis) []string {
	var texts []string
	for _, name := range append([]string{a.Outcome}, a.On...) {
		if c := r.Study.Column(name); c != nil && c.Question != "" {
			texts = append(texts, "Question for "+r.label(name)+": "+c.Question)
		}
	}
	return texts
}

// counts lists the cells of a table. Percentages add up over the values of the last column.
func counts(a *study.Result) section {
	last := len(a.Columns) - 1
	s := section{Labels: len(a.Columns)}
	s.Head = append(append(s.Head, a.Columns...), "count", "percent")
	group := func(c study.Cell) string { return strings.Join(c.Values[:last], "\n") }
	totals := make(map[string]int64)
	for _, c := range a.Cells {
		totals[group(c)] += c.Count
	}
	for _, c := range a.Cells {
		percent := ""
		if total := totals[group(c)]; total > 0 {
			percent = fmt.Sprintf("%.1f %%", 100*float64(c.Count)/float64(total))
		}
		s.add(c.Values, strconv.FormatInt(c.Count, 10), percent)
	}
	if last > 0 {
		s.Notes = append(s.Notes,
			"Percentages are within each group of "+strings.Join(a.Columns[:last], " and ")+".")
	}
	s.warnOfSmallGroups(a.Cells)
	return s
}

func means(a *study.Result) section {
	s := section{Labels: len(a.Columns)}
	s.Head = append(append(s.Head, a.Columns...), "rows", "mean", "SD", intervalHead)
	for _, c := range a.Cells {
		var mean, deviation, interval string
		if c.Mean != nil {
			digits := digitsFor(c.Mean)
			mean, interval = number(c.Mean.Value, digits), intervalText(c.Mean.Interval, digits)
		}
		if c.Count > 1 {
			deviation = number(c.SD, digitsMin)
		}
		s.add(c.Values, strconv.FormatInt(c.Count, 10), mean, deviation, interval)
	}
	s.warnOfSmallGroups(a.Cells)
	return s
}

func (s *section) add(labels []string, numbers ...string) {
	row := make([]string, 0, len(labels)+len(numbers))
	s.Rows = append(s.Rows, append(append(row, labels...), numbers...))
}

func (s *section) warnOfSmallGroups(cells []study.Cell) {
	for _, c := range cells {
		if c.Count == 1 || c.Count == 2 {
			s.Notes = append(s.Notes, "A group of one or two can identify a person: merge or omit it "+
				"before you publish this table.")
			return
		}
	}
}

// Numbers have digitsMin significant digits, and up to digitsMax if their interval is narrow.
const digitsMin, digitsMax = 3, 10

// digitsFor returns enough significant digits to show the width of an estimate's interval.
func digitsFor(e *study.Estimate) int {
	if e.Interval == nil || e.Interval.High <= e.Interval.Low || e.Value == 0 {
		return digitsMin
	}
	digits := exponent(e.Value) - exponent(e.Interval.High-e.Interval.Low) + 2
	return min(max(digits, digitsMin), digitsMax)
}

// exponent returns the power of ten of the first digit of v, which must not be zero.
func exponent(v float64) int { return int(math.Floor(math.Log10(math.Abs(v)))) }

// number formats v with some significant digits. Only tiny and huge numbers get an exponent.
func number(v float64, digits int) string {
	switch size := math.Abs(v); {
	case size == 0:
		return "0"
	case size < 1e-5 || size >= 1e12:
		return strconv.FormatFloat(v, 'e', digits-1, 64)
	}
	return strconv.FormatFloat(v, 'f', max(0, digits-1-exponent(v)), 64)
}

func intervalText(i *study.Interval, digits int) string {
	if i == nil {
		return ""
	}
	return number(i.Low, digits) + " to " + number(i.High, digits)
}

func counted(n int64, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.FormatInt(n, 10) + " " + many
}
