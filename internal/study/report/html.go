package report

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"slices"

	"github.com/cerberus-host/cerberus/internal/study"
)

//go:embed report.html
var page string

// HTML returns the report as one page, which has no scripts and loads nothing.
func (r *Report) HTML() ([]byte, error) { return r.execute("report") }

// Body returns the body of [Report.HTML], for a page that has its own style sheet.
func (r *Report) Body() (template.HTML, error) {
	body, err := r.execute("body")
	return template.HTML(body), err //nolint:gosec // html/template has escaped the study's texts
}

func (r *Report) execute(name string) ([]byte, error) {
	functions := template.FuncMap{"x": plotX, "bar": barLength}
	t, err := template.New("report").Funcs(functions).Parse(page)
	if err != nil {
		return nil, fmt.Errorf("parse the report's template: %w", err)
	}
	var b bytes.Buffer
	err = t.ExecuteTemplate(&b, name, struct {
		*Report

		Title, Size, Missing string
		Privacy              []string
		Sections             []section
	}{r, r.title(), r.size(), r.missing(), r.privacyNotes(), r.pageSections()})
	if err != nil {
		return nil, fmt.Errorf("write the report: %w", err)
	}
	return b.Bytes(), nil
}

// pageSections begins with one table of the counts of single choices and the means of all rows.
// In a poll or a private study, each analysis keeps its own section.
func (r *Report) pageSections() (sections []section) {
	if r.Study.Private() {
		sections = append(sections, r.distributions())
	}

	table := section{
		Title: "Characteristics", Labels: 2,
		Head: []string{"variable", "value", "rows", "percent", "mean", "SD", intervalHead},
	}
	var cells []study.Cell
	for i := range r.Results.Analyses {
		a, s := r.labelled(i), r.section(i, true)
		switch {
		case r.Study.People() || r.Study.Private():
			sections = append(sections, s)
			continue
		case a.Kind == study.Count && len(a.Columns) == 1:
			for _, row := range s.Rows {
				table.add(a.Columns, append(row, "", "", "")...)
			}
		case a.Kind == study.Mean && len(a.Columns) == 0:
			table.add([]string{a.Outcome, ""}, slices.Insert(s.Rows[0], 1, "")...)
		default:
			sections = append(sections, s)
			continue
		}
		cells = append(cells, a.Cells...)
	}
	if table.warnOfSmallGroups(cells); table.Rows == nil {
		return sections
	}
	return append([]section{table}, sections...)
}

// plotX returns the coordinate of a position in the page's plots, which are 280 pixels wide.
func plotX(position float64) string {
	const margin, length = 24, 232
	return fmt.Sprintf("%.1f", margin+length*position)
}

// barLength returns the pixels of a share's bar.
func barLength(share float64) string { return fmt.Sprintf("%.1f", 200*share) }
