package documents

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/library/extract"
)

// typography describes the body text: its size and line width in points, and its line spacing in
// sizes.
type typography struct{ size, width, leading float64 }

// layout turns lines into blocks.
type layout struct {
	body typography
	// words holds the words of the document, which decide about hyphens at the ends of lines.
	words  map[string]bool
	blocks []extract.Block
}

// layOut infers the title and the blocks of a document from its lines.
func layOut(title string, pages []page) *extract.Paged {
	if len(pages) == 0 {
		return &extract.Paged{}
	}
	l := &layout{body: typographyOf(pages), words: wordsOf(pages)}
	title = titleOf(title, pages, l.body)
	dropRunningHeads(pages, l.body)
	for i, p := range pages {
		pages[i].lines = orderRows(labelFigures(p.lines, l.body))
	}
	markHeadings(pages, title, l.body, l.joined)
	dropContents(pages)
	for i, p := range pages {
		first := len(l.blocks)
		p.markMergedCells()
		for lines := p.lines; len(lines) > 0; {
			block, n := l.next(lines)
			block.Page, lines = i+1, lines[n:]
			l.blocks = append(l.blocks, block)
		}
		if first > 0 && first < len(l.blocks) && l.blocks[first-1].Page == i {
			l.continueOnPage(&l.blocks[first-1], &l.blocks[first])
		}
	}
	paged := &extract.Paged{Title: title, Blocks: l.blocks}
	for i, p := range pages {
		if p.unreadPicture {
			paged.Blocks = append(paged.Blocks, extract.Block{Page: i + 1, Text: pictureMark})
		}
	}
	for _, b := range paged.Blocks {
		paged.UnreadParts += strings.Count(b.Text, pictureMark)
		paged.MergedCells += strings.Count(b.Text, mergedMark)
	}
	slices.SortStableFunc(paged.Blocks, func(a, b extract.Block) int { return a.Page - b.Page })
	return paged
}

func typographyOf(pages []page) typography {
	sizes, widths, leadings := map[int]int{}, map[int]int{}, map[int]int{}
	for _, p := range pages {
		for i, l := range p.lines {
			sizes[int(math.Round(l.size*2))] += len(l.text)
			widths[int(l.width()/20)] += len(l.text)
			if i == 0 {
				continue
			}
			if leading := (p.lines[i-1].y - l.y) / l.size; leading > 0.9 && leading < 2.6 {
				leadings[int(math.Round(leading*20))] += len(p.lines[i-1].text)
			}
		}
	}
	return typography{
		float64(mode(sizes, 20)) / 2, float64(mode(widths, 0)) * 20, float64(mode(leadings, 24)) / 20,
	}
}

// mode returns the smallest of the most frequent keys, or fallback if there is none.
func mode(counts map[int]int, fallback int) int {
	best, most := fallback, 0
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		if counts[key] > most {
			best, most = key, counts[key]
		}
	}
	return best
}

func notInWord(r rune) bool { return !unicode.IsLetter(r) && r != '-' }

// wordsOf returns the words of a document in lower case, without the halves of hyphenated ones.
func wordsOf(pages []page) map[string]bool {
	const wordsMax = 1 << 20
	words, continued := map[string]bool{}, false
	for _, p := range pages {
		for _, l := range p.lines {
			for word := range strings.FieldsFuncSeq(strings.ToLower(l.text), notInWord) {
				if !continued && len(words) < wordsMax {
					words[word] = true
				}
				continued = false
			}
			continued = strings.HasSuffix(l.text, "-")
		}
	}
	return words
}

// next returns the first block of lines, and the number of its lines.
func (l *layout) next(lines []line) (extract.Block, int) {
	if lines[0].level > 0 {
		return extract.Block{Level: lines[0].level, Text: lines[0].text}, 1
	}
	if n := tableRows(lines); n > 0 {
		return extract.Block{Table: true, Text: tableOf(lines[:n])}, n
	}
	n, right := 1, lines[0].right
	for ; n < len(lines) && l.continues(lines[n-1], lines[n]) && tableRows(lines[n:]) == 0; n++ {
		right = max(right, lines[n].right)
	}
	var text strings.Builder
	for i, line := range lines[:n-1] {
		next := lines[i+1]
		// A line was ended on purpose if the next word would have fitted, with room to spare.
		word, _, _ := strings.Cut(next.text, " ")
		room := line.size * (4 + 0.6*float64(min(utf8.RuneCountInString(word), 30)))
		if isWide(firstRune(word)) {
			room = 4 * line.size
		}
		short := right-line.right > room && endsLine(line, next) ||
			2*line.width() < l.body.width && !strings.HasSuffix(line.text, "-") &&
				utf8.RuneCountInString(line.text) > 2
		if short || line.mono && next.mono || listMarker.MatchString(next.text) ||
			len(line.cells) > 1 && len(next.cells) > 1 {
			text.WriteString(line.text + "\n")
		} else {
			text.WriteString(l.joined(line.text, next.text))
		}
	}
	return extract.Block{Text: text.String() + lines[n-1].text}, n
}

// endsLine reports whether a short line can end there. Narrow columns and vertical text also have
// short lines, in the middle of sentences.
func endsLine(line, next line) bool {
	return !unicode.IsLower(firstRune(next.text)) && utf8.RuneCountInString(line.text) > 1
}

// continues reports whether b belongs to the same paragraph as a.
func (l *layout) continues(a, b line) bool {
	switch distance := a.y - b.y; {
	case b.level > 0, a.sideways != b.sideways, a.labelsFigure && b.labelsFigure,
		math.Abs(a.size-b.size) > 0.15*a.size:
		return false
	case distance < 0: // the next column
		return !sentenceEnd.MatchString(a.text[max(0, len(a.text)-4):] + " ")
	default:
		return distance < 1.25*l.body.leading*a.size
	}
}

func firstRune(text string) rune {
	r, _ := utf8.DecodeRuneInString(text)
	return r
}

// isWide reports whether r is in a script without spaces between words.
func isWide(r rune) bool {
	return unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana) ||
		r >= '、' && r <= 'ー' || r >= '！' && r <= '～'
}

// separator returns the space, if any, between two lines of a paragraph.
func separator(a, b string) string {
	last, _ := utf8.DecodeLastRuneInString(a)
	if a == "" || isWide(last) && isWide(firstRune(b)) {
		return ""
	}
	return " "
}

// joined returns line a as it must end for line b to follow. A hyphen at its end is removed, unless
// the document suggests that the word is a compound.
func (l *layout) joined(a, b string) string {
	stem, hyphenated := strings.CutSuffix(a, "-")
	if soft, ok := strings.CutSuffix(a, "\u00ad"); ok {
		return soft
	}
	if !hyphenated || stem == "" || strings.HasSuffix(stem, " ") {
		return a + separator(a, b)
	}
	head := strings.ToLower(stem[len(strings.TrimRightFunc(stem, unicode.IsLetter)):])
	tail := strings.ToLower(b[:len(b)-len(strings.TrimLeftFunc(b, unicode.IsLetter))])
	switch {
	case head == "" || tail == "":
	case l.words[head+tail] && !l.words[head+"-"+tail]:
		return stem
	case l.words[head+"-"+tail], !unicode.IsLower(firstRune(b)):
	case len(head) < 3 || len(tail) < 4 || !l.words[head] || !l.words[tail]:
		return stem
	}
	return stem + "-"
}

var sentenceEnd = regexp.MustCompile(`[.!?:]["”)]?(?:\s|$)|[。！？]`)

// continueOnPage joins a block that a page break splits. A table gets its header again, and a
// sentence is completed on the page where it begins.
func (l *layout) continueOnPage(before, after *extract.Block) {
	const restBytesMax = 400
	if before.Level > 0 || after.Level > 0 || before.Table != after.Table {
		return
	}
	if before.Table {
		header, _, _ := strings.Cut(before.Text, "\n")
		row, _, _ := strings.Cut(after.Text, "\n")
		if row != header && strings.Count(row, "|") == strings.Count(header, "|") &&
			len(header) <= restBytesMax {
			after.Text = header + "\n" + after.Text
		}
		return
	}
	first, end := firstRune(after.Text), sentenceEnd.FindStringIndex(after.Text)
	if (unicode.IsLower(first) || isWide(first)) && end != nil && end[1] <= restBytesMax &&
		!sentenceEnd.MatchString(before.Text[max(0, len(before.Text)-3):]) {
		before.Text = l.joined(before.Text, after.Text) + strings.TrimSpace(after.Text[:end[1]])
		after.Text = after.Text[end[1]:]
	}
}

// tableRows returns the number of leading lines that form a table, or 0.
func tableRows(lines []line) int {
	const rowsMin, rowsMax = 3, 1000
	n := 0
	for n < min(len(lines), rowsMax) && !lines[n].mono &&
		(len(lines[n].cells) > 1 || lines[n].inTable) && len(lines[n].cells) <= columnsMax {
		if beginsTable(lines, n) {
			break
		}
		n++
	}
	if n >= rowsMin ||
		n == 2 && len(lines[0].cells) > 2 && len(lines[0].cells) == len(lines[1].cells) {
		return n
	}
	return 0
}

// beginsTable reports whether row n has more cells than the rows before it, and follows either a
// gap or a row of titles that span columns.
func beginsTable(lines []line, n int) bool {
	cells := len(lines[n].cells)
	if n == 0 || n+1 == len(lines) || 2*len(lines[n+1].cells) <= cells {
		return false
	}
	return n == 1 && cells > 2*len(lines[0].cells) ||
		n > 2 && cells > max(len(lines[0].cells), len(lines[n-1].cells)) &&
			lines[n-1].y-lines[n].y > 1.5*math.Abs(lines[n-2].y-lines[n-1].y)
}

// tableOf puts each cell into the nearest column of the fullest row, so that empty cells keep
// their place.
func tableOf(lines []line) string {
	columns := slices.MaxFunc(lines, func(a, b line) int { return len(a.cells) - len(b.cells) }).cells
	rows := make([]string, len(lines))
	for i, l := range lines {
		texts := make([]string, len(columns))
		for k, c := range l.cells {
			overlap := func(at int) float64 {
				return min(c.right, columns[at].right) - max(c.left, columns[at].left)
			}
			best := k
			for at := k; at <= k+len(columns)-len(l.cells); at++ {
				if overlap(at) > overlap(best) {
					best = at
				}
			}
			texts[best] = strings.TrimSpace(texts[best] + " " + c.text)
		}
		rows[i] = strings.TrimSpace(strings.Join(texts, " | "))
	}
	return strings.Join(rows, "\n")
}
