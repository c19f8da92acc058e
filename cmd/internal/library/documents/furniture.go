package documents

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
)

// Running heads lie within innerMargin of the page's edge, as a share of the page. Those that run
// sideways or are larger than the body text lie within outerMargin.
const innerMargin, outerMargin = 0.2, 0.08

var (
	number = regexp.MustCompile(`\d{1,5}`)
	// numbered matches headings such as "Step 2" and "2. Scope", which may count like pages.
	numbered = regexp.MustCompile(`^(?:\pL+ \d{1,2}\b|\d{1,2}\.? \pL)`)
	// folio matches a page number that stands alone.
	folio = regexp.MustCompile(
		`(?i)^[-–— ]*(?:page |p\. ?)?(\d{1,5}|[ivx]{1,6})(?: ?(?:/|of) ?\d+)?[-–— ]*$`)
)

// dropRunningHeads removes page numbers and the lines that recur in the margins of pages.
func dropRunningHeads(pages []page, body typography) {
	margins := make([][]int, len(pages))
	seen := map[string]int{}
	for i, p := range pages {
		margins[i] = marginLines(p.lines, body)
		var keys []string
		for _, at := range margins[i] {
			keys = append(keys, recurrenceKeys(p.lines[at], i)...)
		}
		slices.Sort(keys)
		for _, key := range slices.Compact(keys) {
			seen[key]++
		}
	}
	recurs := func(l line, index int) bool {
		return slices.ContainsFunc(recurrenceKeys(l, index), func(key string) bool {
			return seen[key] >= min(3, max(2, len(pages)))
		})
	}
	// Heads that name a short section do not recur, but stand at the same height as the others.
	used, recurring := map[int]int{}, map[int]int{}
	for i, p := range pages {
		for _, at := range margins[i] {
			height := int(math.Round(p.lines[at].y))
			if used[height]++; recurs(p.lines[at], i) {
				recurring[height]++
			}
		}
	}
	for i := range pages {
		p := &pages[i]
		for _, at := range margins[i] {
			l := &p.lines[at]
			height := int(math.Round(l.y))
			if recurs(*l, i) || isFolio(l.text, i) ||
				2*used[height] > len(pages) && recurring[height] >= 3 {
				// A prominent head may give the subject or date, so the first page keeps it as text.
				l.runningHead = true
				if i > 0 || l.size <= 1.15*body.size || letters(l.text) == "" {
					l.text = ""
				}
			}
		}
		p.lines = slices.DeleteFunc(p.lines, line.isEmpty)
	}
}

// isFolio reports whether a text is the number of the page with that index, or a Roman numeral.
func isFolio(text string, index int) bool {
	match := folio.FindStringSubmatch(text)
	return match != nil && (match[1] == strconv.Itoa(index+1) || !number.MatchString(match[1]))
}

// marginLines returns the lines, at most three at the top and three at the bottom, that are in the
// outer part of a page and set apart from the rest by space or by smaller type. It adds the
// lines that run sideways along an edge.
func marginLines(lines []line, body typography) []int {
	const linesMax = 3
	var found, order []int
	for i, l := range lines {
		if !l.sideways {
			order = append(order, i)
		} else if l.margin < outerMargin {
			found = append(found, i)
		}
	}
	for _, direction := range []float64{1, -1} {
		slices.SortStableFunc(order, func(a, b int) int {
			return cmp.Compare(direction*lines[a].y, direction*lines[b].y)
		})
		for n := 1; n <= min(linesMax, len(order)-1); n++ {
			l := lines[order[n-1]]
			if l.margin >= innerMargin || l.size > 1.15*body.size &&
				(l.margin >= outerMargin || l.size > 1.6*body.size || numbered.MatchString(l.text)) {
				break
			}
			inner := lines[order[n]]
			if math.Abs(inner.y-l.y) > 1.4*body.leading*body.size || l.size < 0.85*inner.size {
				found = append(found, order[:n]...)
				break
			}
		}
	}
	return found
}

// recurrenceKeys returns the forms in which a line may recur: as it is, or with a number that
// grows with the page's.
func recurrenceKeys(l line, index int) []string {
	height := int(math.Round(l.y / 2))
	keys := []string{fmt.Sprint(height, " ", l.text)}
	for _, at := range number.FindAllStringIndex(l.text, 16) {
		n, _ := strconv.Atoi(l.text[at[0]:at[1]])
		keys = append(keys, fmt.Sprint(height, " ", l.text[:at[0]], "#", n-index, l.text[at[1]:]))
		if at[0] == 0 || at[1] == len(l.text) { // the rest may name the section
			keys = append(keys, fmt.Sprint(height, "#", n-index))
		}
	}
	return keys
}
