package documents

import (
	"regexp"
	"slices"
)

const (
	currency = `(?:[A-Z]{0,2}\p{Sc}|[KMT]?(?:USD|EUR|GBP|CHF|JPY|CNY|INR|CAD|AUD|SEK|NOK|DKK|PLN))`
	amount   = `\d(?:[\d.,'’ /–-]*\d)?`
	unit     = `(?:` + currency + `|\p{Ll}|[%+×°万億亿円元]|(?:[KMB]|[MGT](?:Wh?|B)|` +
		`(?i:[mb]illi\w+|trillion|thousand|percent|mio|mrd|bn))\b)`
)

// displaySize is the size, in points, from which type is large in any document.
const displaySize = 14

// figure matches a quantity such as "$4.2bn" or "1,200 Employees", but not "2.1 Scope".
var figure = regexp.MustCompile(`^(?i:[-+−–~≈<>(] ?|over |about |nearly |more than |up to )?(?:` +
	amount + `\)?|(?:` + currency + ` ?-?` + amount + `|` + amount + ` ?` + unit +
	`|\d+(?:,\d{3})+)\S*(?: \S+){0,2})$`)

func (c cell) isFigure() bool { return len(c.text) <= 40 && figure.MatchString(c.text) }

// labelFigures moves each figure in large type into its label.
func labelFigures(lines []line, body typography) []line {
	const figuresMax = 100
	figures, taken := 0, map[*cell]bool{}
	for i := range lines {
		l := &lines[i]
		if l.size < min(1.15*body.size, displaySize) || l.sideways ||
			l.size < displaySize && folio.MatchString(l.text) ||
			slices.ContainsFunc(l.cells, func(c cell) bool { return !c.isFigure() }) {
			continue
		}
		if figures += len(l.cells); figures > figuresMax {
			break
		}
		l.cells = slices.DeleteFunc(slices.Clone(l.cells), func(c cell) bool {
			owner, label := nearestCell(lines, l.font, c, taken)
			switch {
			case label == nil || 1.25*owner.size > l.size:
				return false
			case owner.y > l.y:
				label.text += " " + c.text
			default:
				label.text = c.text + " " + label.text
			}
			taken[label], owner.text, owner.labelsFigure = true, joinCells(owner.cells, " | "), true
			return true
		})
		l.text = joinCells(l.cells, " ")
	}
	return slices.DeleteFunc(lines, line.isEmpty)
}

// nearestCell returns the free cell that is closest above or below c, and its line, or nil.
func nearestCell(lines []line, f font, c cell, taken map[*cell]bool) (owner *line, found *cell) {
	least := 2 * f.size
	for i, l := range lines {
		gap := max(l.y-f.y-f.size/2, f.y-l.y-l.size/2)
		if l.sideways || gap < 0 || gap >= least || l.y > f.y && isSentence(lines[i:i+1]) {
			continue
		}
		if k := slices.IndexFunc(l.cells, c.overlaps); k >= 0 && !taken[&l.cells[k]] {
			owner, found, least = &lines[i], &l.cells[k], gap
		}
	}
	return owner, found
}
