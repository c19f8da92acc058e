package report

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
)

//go:embed report.html
var page string

// HTML returns the report as one page, which has no scripts and loads nothing.
func (r *Report) HTML() ([]byte, error) {
	t, err := template.New("report").Funcs(template.FuncMap{"x": plotX}).Parse(page)
	if err != nil {
		return nil, fmt.Errorf("parse the report's template: %w", err)
	}
	var b bytes.Buffer
	err = t.Execute(&b, struct {
		*Report

		Title, Size string
		Sections    []section
	}{r, r.title(), r.size(), r.sections()})
	if err != nil {
		return nil, fmt.Errorf("write the report: %w", err)
	}
	return b.Bytes(), nil
}

// plotX returns the coordinate of a position in the page's plots, which are 280 pixels wide.
func plotX(position float64) string {
	const margin, length = 24, 232
	return fmt.Sprintf("%.1f", margin+length*position)
}
