package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/study"
)

const (
	approximateNote = "Approximate: each site fitted its own rows once. Small sites and nearly " +
		"separated outcomes bias the odds ratios, and their intervals can be too narrow."
	noIntervalsNote = "There are no intervals or p values above five sites, where they would often " +
		"miss the true value."
)

// regression lists the terms of a fit. pooled may be nil.
func regression(a *study.Result, pooled *study.Fit) section {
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
		reading = append(reading, "Odds of "+a.Outcome+": "+fit.Event+".")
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
	if fit.Approximate {
		notes = append(notes, approximateNote)
		if !intervals {
			notes = append(notes, noIntervalsNote)
		}
	}
	return notes
}
