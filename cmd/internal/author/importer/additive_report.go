package importer

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
)

// Additive describes how an additive model became trees.
type Additive struct {
	// Source is the kind of its file, and Parameters the number of its values.
	Source     string `json:"source"`
	Parameters int    `json:"parameters"`
	// Verified is the number of the source's own results that the model reproduces.
	Verified int `json:"verified_rows"`
	// Generated reports that the rows of the report are the ends of bands, and not the author's.
	Generated bool `json:"generated_rows"`
	// Lines names the numbers that are sent as digits, and Curves those whose curves are approximated
	// by steps. Error bounds their effect on a raw score, and is part of an answer's stated error.
	Lines  []string `json:"lines,omitempty"`
	Curves []string `json:"approximate_curves,omitempty"`
	Error  float64  `json:"error"`
	// Accepted describes the numbers that clients accept, for each column that has a restriction.
	Accepted []string `json:"accepted,omitempty"`
}

// describe adds the facts about the additive model to the report of its draft.
func (a *additiveImport) describe(d *draft) {
	f := a.forest
	r := &Additive{
		Source: f.Source, Parameters: f.Parameters, Verified: len(f.Checks),
		Generated: a.options.Data == "", Lines: f.Lines, Curves: f.Curves, Error: f.Error,
	}
	d.report.Kind, d.report.Additive = "additive", r
	d.notes = append(d.notes, f.Notes...)
	d.warnings = slices.Concat(f.Warnings, d.warnings)

	var products []string
	for i, used := range a.model.Used() {
		field := &a.model.Fields[i]
		if text := acceptedText(field); used && text != "" {
			r.Accepted = append(r.Accepted, text)
		}
		if used && field.Formula != nil {
			products = append(products, "the formula "+field.Name)
		}
	}

	if a.model.Reasons != nil && !a.options.Sealed {
		d.notes = append(d.notes, "only a sealed Brain gives the scorecard's reason codes")
	}
	if sealed := d.report.Sealed; sealed != nil {
		sealed.Public = append(sealed.Public, products...)
		if f.Lines != nil {
			sealed.Public = append(sealed.Public, "that there are lines in "+list(f.Lines))
		}
	}
}

// acceptedText describes the numbers that a field accepts, or returns "" if it accepts all. The
// report lists categories and codes elsewhere.
func acceptedText(f *additive.Field) string {
	if f.Codes != nil || f.Range == additive.Numbers() && f.Per == 0 {
		return ""
	}

	text := f.Describe(f.Range)
	switch {
	case f.Per == 1:
		text += " in whole numbers"
	case f.Per > 1:
		text += fmt.Sprintf(" with at most %s", some(int(math.Round(math.Log10(f.Per))), "decimal"))
	}
	return text
}

// text writes the report's lines on an additive model.
func (r *Additive) text(line func(label, format string, args ...any)) {
	var parts []string
	if r.Lines != nil {
		parts = append(parts, "the digits of "+list(r.Lines))
	}
	if r.Curves != nil {
		parts = append(parts, "the steps that replace the curves in "+list(r.Curves))
	}

	text := "all terms are exact"
	if parts != nil {
		text = fmt.Sprintf("%s change a raw score by at most %s, which the stated error includes; all "+
			"other terms are exact", strings.Join(parts, " and "), brief(r.Error))
	}
	if r.Verified > 0 {
		text += "; it reproduces " + some(r.Verified, "test row") + " of its source"
	}
	line("model", "%s with %s; %s", r.Source, some(r.Parameters, "parameter"), text)

	if r.Accepted != nil {
		line("accepts", "%s; clients refuse other numbers", strings.Join(r.Accepted, "; "))
	}
}

// reference names the answers with which the Brain was compared.
func (r *Additive) reference() string {
	if r.Generated {
		return "the file's results for generated rows at the ends of its bands"
	}
	return "the file's results"
}

// summary returns the default description of the Brain. A client quotes it when the recipe refuses
// a number, so it names the columns that take only whole steps.
func (a *additiveImport) summary() string {
	text := a.table.client.summary(a.options.Name)
	for _, field := range askedFields(a.model) {
		f := &a.model.Fields[field]
		if more := " It takes " + acceptedText(f) + "."; f.Per > 0 && f.Codes == nil &&
			len(text+more) <= about.ProseBytesMax {
			text += more
		}
	}
	return text
}
