package audit

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// notImported warns of a module whose decode can hide a signal in the rounding of its outputs.
const notImported = "the module is no import, so its own code could turn outputs within the " +
	"tolerance into any result"

// Lines returns the verdict for people. The lines contain texts of the module.
func (v *Verdict) Lines() []string {
	lines := []string{
		fmt.Sprintf("%d of %d certified rows match %s, version %s", v.Matches, len(v.Rows), v.Brain,
			v.Version),
	}

	const shownMax = 10
	showAll := !v.Sampled && len(v.Rows) <= shownMax
	var numbers []int
	for _, r := range v.Rows {
		numbers = append(numbers, r.Row)
		if showAll || !r.Match || r.labelsDiffer() || r.reasonsDiffer() || r.unbounded() != nil {
			lines = append(lines, fmt.Sprintf("  row %-5d %s", r.Row, r.text()))
			lines = append(lines, r.Quote.lines()...)
		}
	}
	if !v.Sampled && !showAll {
		lines = append(lines, "  rows      "+Ranges(numbers))
	}

	lines = append(lines, v.scopeLines()...)
	lines = append(lines, "  module    "+v.Module.String(), "  author    "+v.Author.String(),
		fmt.Sprintf("  request   %.19s by %s", v.Request, v.Requester),
		"  tolerance "+v.toleranceText())
	if v.Unnoticed > 0 {
		lines = append(lines, fmt.Sprintf("The requester sampled these from %d rows. Wrong scores in "+
			"up to %.1f %% of them could have gone unnoticed, at 95 %% confidence.", v.TableRows,
			math.Ceil(1000*v.Unnoticed)/10))
	}
	return append(lines, v.conclusion())
}

// scopeLines say which parts of the answers were compared.
func (v *Verdict) scopeLines() []string {
	if v.Quotes != nil {
		lines := []string{"  compared  every output of " + display.Counted(v.Quotes.Compared, "quote")}
		if others := v.Quotes.OtherRows; others > 0 {
			lines = append(lines, "  left out  "+display.Counted(others, "other certified row"))
		}
		if !v.Quotes.Imported {
			lines = append(lines, "  note      "+notImported)
		}
		return lines
	}

	compared := v.compared()
	lines := []string{"  compared  " + strings.Join(compared, ", ")}
	if slices.Contains(compared, partReasons) {
		lines = append(lines, "  reasons   only the main ones, without their effects")
	}
	for _, part := range v.NotCompared {
		lines = append(lines, "  note      "+v.omission(part))
	}
	return lines
}

// toleranceText returns the tolerance of each number in its own unit. A quote's number can match
// without having one, and must not look exact then.
func (v *Verdict) toleranceText() string {
	recorded := make(map[string]float64)
	for _, r := range v.Rows {
		maps.Copy(recorded, r.Recorded)
	}

	var parts []string
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		if tolerance, bounded := v.Tolerances[name]; bounded {
			parts = append(parts, fmt.Sprintf("at most %.2g for %q", tolerance, name))
		} else {
			parts = append(parts, fmt.Sprintf("unknown for %q", name))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "unknown, since no number was compared")
}

func (v *Verdict) conclusion() string {
	switch {
	case v.Quotes == nil:
		return "This proves the committed model's scores for these rows, not the encrypted run."
	case v.refuted() > 0:
		return "The author, or all signers of such a quote, are at fault. The requester alone cannot " +
			"cause this, unless it runs all of those signers."
	}
	return "The times, applicants and completeness of the quotes rest on the requester's word."
}

// lines name the quote and its signers. e may be nil.
func (e *Evidence) lines() []string {
	if e == nil {
		return nil
	}

	lines := []string{"    quote   " + e.File}
	for _, signer := range e.Signers {
		lines = append(lines, "    signer  "+signer.String())
	}
	return lines
}

// UnansweredWarning names a request that the author has not answered.
func UnansweredWarning(r client.UnansweredRequest) string {
	return fmt.Sprintf("the request %.19s to this author has no verified certificate. Treat that as "+
		"a failed audit; if you never sent it, delete %s in your --home", r.Request, r.File)
}

// Warnings describes the parts of the answers that were not compared. Identifiers are no such part,
// and excerpts omit them on purpose.
func (v *Verdict) Warnings() (warnings []string) {
	for _, part := range v.NotCompared {
		if part != partIdentifiers {
			warnings = append(warnings, v.omission(part))
		}
	}
	if v.Quotes != nil && !v.Quotes.Imported {
		warnings = append(warnings, notImported)
	}
	return warnings
}

// compared names the numbers and the other parts that were compared in any row.
func (v *Verdict) compared() []string {
	names := make(map[string]bool)
	for _, r := range v.Rows {
		for name := range r.Certified {
			names[fmt.Sprintf("%q", name)] = true
		}
		if r.RecordedLabel != "" {
			names[partLabels] = true
		}
		if r.RecordedReasons != nil {
			names[partReasons] = true
		}
		if !slices.Contains(r.NotCompared, partIdentifiers) {
			names[partIdentifiers] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// omission says in how many rows a part was not compared, and how it can be.
func (v *Verdict) omission(part string) string {
	needs := map[string]string{
		partScores:      "the model's numbers, under their names",
		partLabels:      `a model with labels, and a label in the column "answer"`,
		partReasons:     `a model with reasons, and the columns from "reason 1" on`,
		partIdentifiers: `a column such as "id" in both files, with all its digits`,
	}
	return fmt.Sprintf("%s were not compared in %d of %d rows; that needs %s", part, v.omitted(part),
		len(v.Rows), needs[part])
}

func (r Row) labelsDiffer() bool {
	return r.RecordedLabel != "" && r.RecordedLabel != r.CertifiedLabel
}

func (r Row) reasonsDiffer() bool {
	return r.RecordedReasons != nil && !slices.Equal(r.RecordedReasons, r.CertifiedReasons)
}

func (r Row) bothLabels() string {
	return fmt.Sprintf("recorded %.80q, certified %q", r.RecordedLabel, r.CertifiedLabel)
}

func (r Row) bothReasons() string {
	return fmt.Sprintf("reasons: recorded %.80q, certified %q", r.RecordedReasons, r.CertifiedReasons)
}

// text returns the row's difference, or else its certified answer and the recorded numbers.
func (r Row) text() string {
	if !r.Match {
		return r.Difference
	}

	text := "matches"
	if r.RecordedLabel != "" && !r.labelsDiffer() {
		text += fmt.Sprintf(" label %q", r.CertifiedLabel)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Certified)) {
		text += fmt.Sprintf("  %s %.7g (recorded %.7g)", name, r.Certified[name], r.Recorded[name])
	}

	if r.reasonsDiffer() {
		text += "  " + r.bothReasons() + " (the tolerance allows both)"
	} else if r.CertifiedReasons != nil {
		text += fmt.Sprintf("  certified reasons %q", r.CertifiedReasons)
	}

	if r.labelsDiffer() {
		text += "  (the labels differ in a near tie: " + r.bothLabels() + ")"
	} else if r.NearTie {
		text += "  (a near tie: the label could differ)"
	}
	return text
}
