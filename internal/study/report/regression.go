package report

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/study"
)

const (
	checkedNote = "Approximate: each site fitted its own rows once. The sums show that these fits " +
		"are close enough to be combined."
	uncheckedNote = "Approximate: each site fitted its own rows once, and a study of version 1 " +
		"cannot check that. If the sites' rates of the outcome differ, an odds ratio across sites can " +
		"even point the wrong way. Small sites and nearly separated outcomes bias it too."
	noIntervalsNote = "There are no intervals or p values above five sites, where they would often " +
		"miss the true value."
)

// regression lists the terms of a fit, and with references also the first value of each choice.
// pooled may be nil.
func regression(a *study.Result, pooled *study.Fit, references bool) section {
	fit := a.Fit
	if fit.Problem != "" {
		return section{Notes: []string{"No estimate: " + fit.Problem + "."}}
	}
	logistic := a.Kind == study.Logistic
	intervals := slices.ContainsFunc(fit.Terms, func(t study.Term) bool { return t.Interval != nil })
	compared := pooled != nil && len(pooled.Terms) == len(fit.Terms)
	s := section{Labels: 1, Head: []string{"term", "coefficient"}}
	if logistic {
		s.Head[1] = "odds ratio"
	}
	if compared {
		s.Head = append(s.Head, "pooled")
	}
	if intervals {
		s.Head = append(s.Head, intervalHead, "p")
	}
	var plotted []*study.Estimate
	for i := range fit.Terms {
		t := &fit.Terms[i]
		if logistic && t.Column == "" {
			continue // The intercept has no odds ratio.
		}
		if references && t.Level != "" && (i == 0 || fit.Terms[i-1].Column != t.Column) {
			cells := make([]string, len(s.Head)-1)
			cells[0] = "reference"
			s.add([]string{t.Column + ": " + t.Reference}, cells...)
			plotted = append(plotted, nil)
		}
		e := shown(t)
		digits := digitsFor(e)
		numbers := []string{number(e.Value, digits)}
		if compared {
			numbers = append(numbers, number(shown(&pooled.Terms[i]).Value, digits))
		}
		if intervals {
			numbers = append(numbers, intervalText(e.Interval, digits), pText(t.P))
		}
		s.add([]string{t.Name}, numbers...)
		if t.Column == "" {
			e = nil // The intercept would dwarf the other terms.
		}
		plotted = append(plotted, e)
	}
	s.Plot, s.Notes = newForest(plotted, logistic), fitNotes(a, intervals)
	if pooled != nil && pooled.Problem != "" {
		s.Notes = append(s.Notes, "No pooled estimate: "+pooled.Problem+".")
	}
	for i := 0; compared && i < len(fit.Terms); i++ {
		if t := pooled.Terms[i]; fit.Approximate && math.Abs(fit.Terms[i].Value-t.Value) > t.SE {
			s.Notes = append(s.Notes, "Do not use this estimate: "+t.Name+" is more than one standard "+
				"error from the pooled fit.")
			break
		}
	}
	return s
}

// shown returns a term's odds ratio if it has one, and otherwise its coefficient.
func shown(t *study.Term) *study.Estimate {
	if t.OddsRatio != nil {
		return t.OddsRatio
	}
	return &t.Estimate
}

func pText(p *float64) string {
	switch {
	case p == nil:
		return ""
	case *p < 0.001:
		return "<0.001"
	}
	return fmt.Sprintf("%.3f", *p)
}

// fitNotes explains how to read a fit.
func fitNotes(a *study.Result, intervals bool) []string {
	fit := a.Fit
	var units, references []string
	for _, t := range fit.Terms {
		switch {
		case t.Level != "":
			references = append(references, t.Column+": "+t.Reference)
		case t.Column != "":
			units = append(units, t.Column)
		}
	}
	var reading []string
	if a.Kind == study.Logistic {
		events := ""
		if fit.Events > 0 {
			events = " (" + counted(fit.Events, "event", "events") + ")"
		}
		reading = append(reading, "Odds of "+a.Outcome+": "+fit.Event+events+".")
	}
	if units != nil {
		reading = append(reading, "Per unit of "+strings.Join(units, ", ")+".")
	}
	if references != nil {
		reading = append(reading, "Compared with "+strings.Join(slices.Compact(references), "; ")+".")
	}
	if fit.BySite {
		reading = append(reading, "Each site has its own intercept, which is not released.")
	}
	notes := []string{strings.Join(reading, " ")}
	if a.Kind == study.Linear {
		within := ""
		if fit.BySite {
			within = " within sites"
		}
		notes = append(notes, fmt.Sprintf("R2 %.3f%s; residual SD %s on %d degrees of freedom.",
			fit.R2, within, number(fit.Sigma, digitsMin), fit.DF))
	}
	notes = append(notes, omissions(fit)...)
	if fit.Checked {
		notes = append(notes, checkedNote)
	} else if fit.Approximate {
		notes = append(notes, uncheckedNote)
		if !intervals {
			notes = append(notes, noIntervalsNote)
		}
	}
	return notes
}

// omissions describes the values that have no term in a fit.
func omissions(fit *study.Fit) (notes []string) {
	if list := strings.Join(fit.Omitted, "; "); list != "" && fit.BySite {
		notes = append(notes, "Omitted, because no row has it or it varies within no site: "+list+".")
	} else if list != "" {
		notes = append(notes, "Omitted, because no row has it: "+list+".")
	}
	for _, text := range fit.Separated {
		notes = append(notes, fmt.Sprintf("%s. The other estimates are for the remaining %d rows.", text,
			fit.Rows))
	}
	return notes
}
