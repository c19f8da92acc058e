package report

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/synthetic"
)

const (
	// marginDeviations is the half-width of a 95 % interval, in standard deviations.
	marginDeviations = 1.96
	// printedCellsMax is the most cells of a private study whose tables the text has, and the page
	// shows unfolded.
	printedCellsMax = 200
)

// privacyNotes describes the noise of a private study, and returns nil for another.
func (r *Report) privacyNotes() []string {
	p := r.Results.Privacy
	if p == nil {
		return nil
	}

	notes := []string{fmt.Sprintf("Differentially private, with epsilon %v and delta %v. Each count "+
		"has random noise, which is within %.0f of zero 19 times in 20, so a count can be negative.",
		p.Epsilon, p.Delta, math.Ceil(marginDeviations*p.SD))}
	if p.AssumedSites > 0 {
		verdict := "small enough"
		if p.TooNoisy {
			verdict = "too large"
		} else if p.RareValues != nil {
			verdict = "too large for some values"
		}
		notes = append(notes, fmt.Sprintf("If all %d sites are of this size, the noise is %s.",
			p.AssumedSites, verdict))
	}
	if p.TooNoisy {
		notes = append(notes, fmt.Sprintf("Warning: the noise is too large for these data. The mean cell "+
			"has %.0f rows, and noise of %.0f. Relations between columns, and a synthetic table, will "+
			"be mostly chance. Use fewer columns or values, more rows, or a larger epsilon.",
			p.MeanCell, p.SD))
	}
	return append(notes, r.rareNotes()...)
}

// rareNotes warns of the values that are too rare for the noise, with a note for each column.
func (r *Report) rareNotes() []string {
	rare := r.Results.Privacy.RareValues
	if rare == nil {
		return nil
	}

	notes := []string{fmt.Sprintf("Warning: some values are too rare for the noise. A percentage among "+
		"the rows with such a value can be off by more than %.0f points, so its relations with other "+
		"columns may be chance or reversed, also in a synthetic table. Merge it with another value: "+
		`remove a cut, or remove it from the study file's "values" and translate it with --value at `+
		"each site. Or use fewer columns, more rows, or a larger epsilon.", 100*study.RareMargin)}

	for _, c := range r.Study.Columns {
		var values []string
		var needed int64
		for _, v := range rare {
			if v.Column == c.Name {
				values = append(values, fmt.Sprintf("%q (about %s)", v.Value, counted(v.Rows, "row", "rows")))
				needed = v.RowsNeeded
			}
		}

		if values != nil {
			notes = append(notes, fmt.Sprintf("Too rare in %s: %s; a value needs %d.", r.label(c.Name),
				strings.Join(values, ", "), needed))
		}
	}
	return notes
}

// printsTables reports whether the tables of the analyses are short enough to be shown.
func (r *Report) printsTables() bool {
	return !r.Study.Private() || r.Study.Len() <= printedCellsMax
}

// noisyCounts lists the cells of table i of a private study, unclamped.
func (r *Report) noisyCounts(i int) section {
	a := r.labelled(i)
	s := section{Labels: len(a.Columns), Folded: !r.printsTables()}
	s.Head = append(slices.Clone(a.Columns), "count", intervalHead)
	if r.Pooled != nil {
		s.Head = append(s.Head, "without noise")
	}

	margin := int64(math.Ceil(marginDeviations * r.Results.Privacy.SD))
	for k, c := range a.Cells {
		numbers := []string{
			strconv.FormatInt(c.Count, 10), fmt.Sprintf("%d to %d", c.Count-margin, c.Count+margin),
		}
		if r.Pooled != nil {
			numbers = append(numbers, strconv.FormatInt(r.Pooled.Analyses[i].Cells[k].Count, 10))
		}
		s.add(c.Values, numbers...)
	}
	return s
}

// changeNotes names the labels that a synthetic table writes differently.
func changeNotes(changes []synthetic.Change) (notes []string) {
	var bands, guarded []string
	for _, c := range changes {
		text := fmt.Sprintf("%q as %q in %s", c.Value, c.Written, c.Column)
		if c.Value == "" {
			text = fmt.Sprintf("the column name %q as %q", c.Column, c.Written)
		}

		if c.Guarded {
			guarded = append(guarded, text)
		} else {
			bands = append(bands, text)
		}
	}

	if bands != nil {
		notes = append(notes, "A band with a negative lower end is an interval, so the table writes "+
			strings.Join(bands, ", ")+".")
	}
	if guarded != nil {
		notes = append(notes, "Warning: a spreadsheet would take some labels for formulas, so the table "+
			"writes "+strings.Join(guarded, ", ")+". Remove the added apostrophes before you train a "+
			"model, or those labels will match no real row.")
	}
	return notes
}

// distributions draws each column of a private study, beside that of the synthetic table.
func (r *Report) distributions() section {
	s := section{Title: "Distributions", Labels: 2, Head: []string{"column", "value", "released"}}
	s.Notes = []string{"The released shares average all tables that have the column."}

	var columns []synthetic.Column
	if r.Synthetic == nil {
		columns = synthetic.Margins(r.Study, r.Results)
	} else {
		columns = r.Synthetic.Columns
		s.Head = append(s.Head, "synthetic")
		s.Notes = append(s.Notes, fmt.Sprintf("The synthetic table has %s. Its pairs of columns differ "+
			"from the released ones in %.1f %% of the rows, on average; rare values can differ far more. "+
			"It keeps only relations between two columns, can have impossible rows, and p values from it "+
			"are invalid.",
			counted(int64(r.Synthetic.Rows), "row", "rows"), 100*r.Synthetic.Distance))
		s.Notes = append(s.Notes, changeNotes(r.Synthetic.Changes)...)
	}

	for _, c := range columns {
		name := r.label(c.Name)
		for level, value := range c.Values {
			shares := []float64{c.Released[level]}
			if c.Synthetic != nil {
				shares = append(shares, c.Synthetic[level])
			}

			var percents []string
			for _, share := range shares {
				percents = append(percents, fmt.Sprintf("%.1f %%", 100*share))
			}
			s.add([]string{name, value}, percents...)
			s.Bars = append(s.Bars, shares)
			name = ""
		}
	}
	return s
}
