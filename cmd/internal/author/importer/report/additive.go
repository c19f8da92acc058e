package report

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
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

// text writes the report's lines on an additive model.
func (r *Additive) text(line func(label, format string, args ...any)) {
	var parts []string
	if r.Lines != nil {
		parts = append(parts, "the digits of "+show.List(r.Lines))
	}
	if r.Curves != nil {
		parts = append(parts, "the steps that replace the curves in "+show.List(r.Curves))
	}

	text := "all terms are exact"
	if parts != nil {
		text = fmt.Sprintf("%s change a raw score by at most %s, which the stated error includes; all "+
			"other terms are exact", strings.Join(parts, " and "), show.Brief(r.Error))
	}
	if r.Verified > 0 {
		text += "; it reproduces " + show.Count(r.Verified, "test row") + " of its source"
	}
	line("model", "%s with %s; %s", r.Source, show.Count(r.Parameters, "parameter"), text)

	if r.Accepted != nil {
		line("accepts", "%s; clients refuse other numbers", strings.Join(r.Accepted, "; "))
	}
}
