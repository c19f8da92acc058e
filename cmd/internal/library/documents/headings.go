package documents

import (
	"maps"
	"math"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// headingLinesMax is the number of lines that a heading may span.
const headingLinesMax = 3

// leader matches the dots and the page number that end an entry in a table of contents.
var leader = regexp.MustCompile(`(?: ?[.·…]){4,} ?(\S+)$`)

// joiner returns line a as it must end for line b to follow.
type joiner func(a, b string) string

// letters returns the letters of a text in lower case, by which headings are compared.
func letters(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}

// markHeadings turns the lines that the outline names into headings. Without an outline, lines in
// large or bold type are headings.
func markHeadings(pages []page, title string, body typography, join joiner) {
	if slices.ContainsFunc(pages, func(p page) bool { return len(p.bookmarks) > 0 }) {
		for i := range pages {
			from := 0
			for _, b := range pages[i].bookmarks {
				from = pages[i].markBookmark(b, from, join)
			}
		}
		return
	}
	large := func(l line) bool {
		capitals := l.text == strings.ToUpper(l.text) && l.text != strings.ToLower(l.text)
		return (l.size >= 1.15*body.size || capitals && l.size >= 1.07*body.size) &&
			l.mayBeHeading()
	}
	sizes := map[float64]bool{}
	for _, p := range pages {
		for _, l := range p.lines {
			if large(l) {
				sizes[math.Round(l.size)] = true
			}
		}
	}
	ranks := slices.Sorted(maps.Keys(sizes))
	for i := range pages {
		p := &pages[i]
		for at := 0; at < len(p.lines); at++ {
			n := sameType(p.lines[at:])
			// Large text that no smaller text follows, as on a poster, is the content itself.
			// The title may stand above a heading of its own size.
			if l := p.lines[at]; large(l) && n <= headingLinesMax && at+n < len(p.lines) &&
				(p.lines[at+n].size < l.size || i == 0 && l.text == title) &&
				!isSentence(p.lines[at:at+n]) &&
				(at == 0 || !isAnswer(p.lines[at-1:at+n+1])) {
				rank, _ := slices.BinarySearch(ranks, math.Round(l.size))
				p.merge(at, n, min(len(ranks)-rank, bookmarkDepthMax), join)
			} else {
				at += n - 1
			}
		}
		p.markBold(min(len(ranks)+1, bookmarkDepthMax), body, join)
	}
}

// mayBeHeading reports whether a line is short, upright text outside tables and key figures.
func (l line) mayBeHeading() bool {
	quantity := func(c cell) bool { return c.isFigure() && strings.Trim(c.text, "0123456789.") != "" }
	return len(l.text) <= titleBytesMax/2 && letters(l.text) != "" && !l.sideways && !l.inTable &&
		!l.runningHead && !l.labelsFigure && len(l.cells) < 3 && !slices.ContainsFunc(l.cells, quantity)
}

// isAnswer reports whether the lines between the first and the last belong to the first, as the
// answer in a form stands directly below a question in slightly smaller type.
func isAnswer(lines []line) bool {
	question, first, n := lines[0], lines[1], len(lines)
	gap := question.y - first.y
	return question.size < first.size && first.size < 1.4*question.size &&
		gap > 0 && gap < min(1.5*first.size, lines[n-2].y-lines[n-1].y)
}

// markBold turns bold lines into headings if they have space above and a paragraph below.
func (p *page) markBold(level int, body typography, join joiner) {
	bold := func(l line) bool {
		return l.bold && len(l.cells) == 1 && l.size > 0.85*body.size && l.mayBeHeading()
	}
	for at := 0; at < len(p.lines); at++ { //nolint:intrange // merge shortens the lines.
		rest, n := p.lines[at:], 0
		if at > 0 && math.Abs(p.lines[at-1].y-rest[0].y) < 1.15*body.leading*body.size {
			continue
		}
		for n < sameType(rest[:min(len(rest), headingLinesMax)]) && bold(rest[n]) {
			n++
		}
		if n == 0 || n == len(rest) || isSentence(rest[:n]) {
			continue
		}
		if next := rest[n]; !next.bold && len(next.cells) == 1 && next.y < rest[n-1].y &&
			2*next.width() > body.width && !unicode.IsLower(firstRune(next.text)) {
			p.merge(at, n, level, join)
		}
	}
}

// isSentence reports whether lines are too long for a heading, or end with a full stop.
func isSentence(lines []line) bool {
	length := 0
	for _, l := range lines {
		length += len(l.text)
	}
	last := lines[len(lines)-1].text
	return length > titleBytesMax/2 || strings.HasSuffix(last, ".") || strings.HasSuffix(last, "。")
}

// sameType counts the leading lines that have one size and stand closely below each other.
func sameType(lines []line) int {
	n := 1
	for n < len(lines) && math.Abs(lines[n].size-lines[0].size) < 0.5 &&
		math.Abs(lines[n-1].y-lines[n].y) < 1.6*lines[0].size && lines[n].overlaps(lines[n-1].cell) {
		n++
	}
	return n
}

// merge replaces n lines with one heading.
func (p *page) merge(at, n, level int, join joiner) {
	for _, l := range p.lines[at+1 : at+n] {
		p.lines[at].text = join(p.lines[at].text, l.text) + l.text
	}
	p.lines[at].level, p.lines[at].cells, p.lines[at].inTable = level, nil, false
	p.lines = slices.Delete(p.lines, at+1, at+n)
}

// markBookmark marks the lines, at or after from, that have a bookmark's title. If there are none,
// it inserts the title where the bookmark points. It returns the index after the heading.
func (p *page) markBookmark(b bookmark, from int, join joiner) int {
	const searchedLinesMax = 500
	want, target := letters(b.title), -1
	for at := from; at < min(len(p.lines), from+searchedLinesMax); at++ {
		if b.y != nil && p.lines[at].y > float64(*b.y)+2*p.lines[at].size {
			continue
		}
		if target < 0 {
			target = at
		}
		got := ""
		for n := 1; n <= headingLinesMax && at+n <= len(p.lines); n++ {
			if len(p.lines[at+n-1].text) > titleBytesMax {
				break
			}
			if got += letters(p.lines[at+n-1].text); got == want && want != "" {
				p.merge(at, n, b.level, join)
				return at + 1
			}
		}
	}
	if target < 0 {
		target = len(p.lines)
	}
	p.lines = slices.Insert(p.lines, target, line{cell: cell{text: b.title}, level: b.level})
	return target + 1
}

// dropContents removes a table of contents, which has lines with a leader that name a heading.
// Other leaders, as in a price list, are shortened.
func dropContents(pages []page) {
	const entriesMin = 3
	headings := map[string]bool{}
	for _, p := range pages {
		for _, l := range p.lines {
			if l.level > 0 {
				headings[letters(l.text)] = true
			}
		}
	}
	for i := range pages {
		p := &pages[i]
		var entries []int
		for k := range p.lines {
			l := &p.lines[k]
			if at := leader.FindStringSubmatchIndex(l.text); at != nil && l.level == 0 {
				if headings[letters(l.text[:at[0]])] {
					entries = append(entries, k)
				}
				l.text, l.cells, l.inTable = l.text[:at[0]]+" … "+l.text[at[2]:], nil, false
			}
		}
		if n := len(entries); n >= entriesMin {
			// Between them are chapters, which have no leader, and entries that wrap.
			p.lines = slices.Delete(p.lines, entries[0], entries[n-1]+1)
		}
	}
}

// titleOf returns the declared title if the first page shows it, or else that page's largest text,
// or else the declared title unless it is a file name or a placeholder.
func titleOf(declared string, pages []page, body typography) string {
	first := slices.DeleteFunc(slices.Clone(pages[0].lines), func(l line) bool {
		return l.sideways || !slices.ContainsFunc(l.cells, func(c cell) bool { return !c.isFigure() })
	})
	var all strings.Builder
	largest := 0
	for i, l := range first {
		all.WriteString(letters(l.text))
		if l.size > first[largest].size+0.5 {
			largest = i
		}
	}
	key := letters(declared)
	if key == "untitled" || key == "anonymous" || strings.HasPrefix(key, "microsoftword") ||
		slices.Contains([]string{".doc", ".docx", ".dvi", ".pdf", ".tex", ".odt"}, path.Ext(declared)) {
		declared, key = "", ""
	}
	if len(first) == 0 || key != "" && strings.Contains(all.String(), key) ||
		first[largest].size < 1.15*body.size || letters(first[largest].text) == "" {
		return declared
	}
	// Type that is only a little larger makes a title at the top, if no heading shares it.
	size, end := first[largest].size, largest+sameType(first[largest:])
	shares := func(p page) bool {
		return slices.ContainsFunc(p.lines, func(l line) bool { return math.Abs(l.size-size) < 0.5 })
	}
	if size < 1.3*body.size && (first[largest].margin > innerMargin || len(first[largest].cells) > 1 ||
		shares(page{lines: first[end:]}) || slices.ContainsFunc(pages[1:], shares)) {
		return declared
	}
	title := ""
	for _, l := range first[largest:min(end, largest+headingLinesMax)] {
		title += separator(title, l.text) + l.text
	}
	return title
}
