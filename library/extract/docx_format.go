package extract

import (
	"cmp"
	"strconv"
	"strings"
)

// listsMax bounds the list definitions that are remembered from a document.
const listsMax = 4096

// listLevels is the number of levels that a list has in Word.
const listLevels = 9

// formatting holds the properties of a paragraph, run or style that affect the text. Empty fields
// are inherited.
type formatting struct {
	name, outlineLevel, list, listLevel string
	hidden, struck, doubleStruck, align string
	font                                string
}

func formatOf(paragraph, run *element) formatting {
	fonts := run.child("rFonts")
	font := cmp.Or(fonts.attribute("asciiTheme"), fonts.attribute("ascii"), fonts.attribute("hAnsi"))
	return formatting{
		font:         font,
		outlineLevel: paragraph.value("outlineLvl"),
		list:         paragraph.value("numPr", "numId"), listLevel: paragraph.value("numPr", "ilvl"),
		hidden: toggle(run.child("vanish")), align: verticalAlign(run),
		struck: toggle(run.child("strike")), doubleStruck: toggle(run.child("dstrike")),
	}
}

// verticalAlign returns the alignment of a run. LibreOffice can write a superscript as text of its
// own size that is raised by some half-points.
func verticalAlign(run *element) string {
	if raised, _ := strconv.Atoi(run.value("position")); raised >= 4 && run.value("sz") != "" {
		return "superscript"
	}
	return run.value("vertAlign")
}

// toggle returns the value of a switch, which is on if it is present without a value.
func toggle(e *element) string {
	if e == nil {
		return ""
	}
	return cmp.Or(e.attribute("val"), "1")
}

func isOn(value string) bool { return value == "1" || value == "true" || value == "on" }

// over returns f with its empty fields taken from base.
func (f formatting) over(base formatting) formatting {
	return formatting{
		cmp.Or(f.name, base.name), cmp.Or(f.outlineLevel, base.outlineLevel),
		cmp.Or(f.list, base.list), cmp.Or(f.listLevel, base.listLevel),
		cmp.Or(f.hidden, base.hidden), cmp.Or(f.struck, base.struck),
		cmp.Or(f.doubleStruck, base.doubleStruck), cmp.Or(f.align, base.align),
		cmp.Or(f.font, base.font),
	}
}

// headingLevel returns the level of a heading from 1, or 0 for body text.
func (f formatting) headingLevel() int {
	if f.outlineLevel != "" {
		return (smallNumber(f.outlineLevel) + 1) % (listLevels + 1)
	}
	if level, ok := strings.CutPrefix(f.name, "heading "); ok {
		return smallNumber(level)
	}
	return 0
}

// smallNumber returns a number below 65536, or 0 if the text is none.
func smallNumber(text string) int {
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return int(n)
}

// stylesOf returns the formats of a document's styles, by id.
func stylesOf(root *element) map[string]formatting {
	const ancestorsMax = 16
	own, parents := map[string]formatting{}, map[string]string{}
	for _, style := range within(root, "style") {
		id, f := style.attribute("styleId"), formatOf(style.child("pPr"), style.child("rPr"))
		f.name = strings.ToLower(style.value("name"))
		own[id], parents[id] = f, style.value("basedOn")
	}
	styles := make(map[string]formatting, len(own))
	for id, f := range own {
		for i, parent := 0, parents[id]; parent != "" && i < ancestorsMax; i++ {
			f, parent = f.over(own[parent]), parents[parent]
		}
		styles[id] = f
	}
	return styles
}

// numbering holds the lists of a document by id. Word stores no numbers, only how to count.
type numbering map[string]*wordList

// wordList is an instance of a list definition. Instances share its counters.
type wordList struct {
	levels *[listLevels]listLevel
	// overrides holds the levels that this instance formats differently.
	overrides [listLevels]*listLevel
	// restarts holds the numbers at which this instance begins its levels.
	restarts [listLevels]string
}

type listLevel struct {
	format, pattern string
	start, count    int
	// legal shows the numbers of all levels as decimals.
	legal bool
}

func levelOf(l *element) listLevel {
	return listLevel{
		format: l.value("numFmt"), pattern: cutTo(l.value("lvlText"), spanBytesMax),
		start: smallNumber(l.value("start")), legal: isOn(toggle(l.child("isLgl"))),
	}
}

func numberingOf(root *element) numbering {
	// A definition can refer to a list style, which another definition implements.
	definitions, styles := map[string]*[listLevels]listLevel{}, map[string]*[listLevels]listLevel{}
	links := map[string]string{}
	for _, d := range within(root, "abstractNum") {
		if len(definitions) == listsMax {
			break
		}
		id, levels := d.attribute("abstractNumId"), new([listLevels]listLevel)
		for _, l := range within(d, "lvl") {
			levels[smallNumber(l.attribute("ilvl"))%listLevels] = levelOf(l)
		}
		definitions[id], links[id] = levels, d.value("numStyleLink")
		if style := d.value("styleLink"); style != "" {
			styles[style] = levels
		}
	}
	lists := numbering{}
	for _, n := range within(root, "num") {
		id := n.value("abstractNumId")
		list := &wordList{levels: cmp.Or(styles[links[id]], definitions[id])}
		for _, o := range within(n, "lvlOverride") {
			at := smallNumber(o.attribute("ilvl")) % listLevels
			if list.restarts[at] = o.value("startOverride"); o.child("lvl") != nil {
				list.overrides[at] = new(levelOf(o.child("lvl")))
			}
		}
		lists[n.attribute("numId")] = list
	}
	return lists
}

// next counts an item of a list and returns its marker, or "" if there is no such list.
func (n numbering) next(id, depth string) string {
	list, at := n[id], smallNumber(depth)%listLevels
	if list == nil || list.levels == nil {
		return ""
	}
	level := &list.levels[at]
	shown := cmp.Or(list.overrides[at], level)
	if restart := list.restarts[at]; restart != "" {
		level.count, list.restarts[at] = 0, ""
		shown.start = smallNumber(restart)
	}
	level.count++
	for i := at + 1; i < listLevels; i++ {
		list.levels[i].count = 0
	}
	marker := shown.pattern
	switch {
	case strings.TrimSpace(marker) == "":
		return ""
	case shown.format == "bullet":
		return "- "
	}
	for i, counter := range list.levels {
		l := *cmp.Or(list.overrides[i], &counter)
		if shown.legal && l.format != "decimalZero" {
			l.format = "decimal"
		}
		marker = strings.ReplaceAll(marker, "%"+strconv.Itoa(i+1),
			numeral(l.format, l.start+max(counter.count, 1)-1))
	}
	return marker + " "
}

// numeral writes a number in one of Word's formats. Unknown formats are decimal.
func numeral(format string, n int) string {
	const romanMax = 39
	text := strconv.Itoa(n)
	switch {
	case format == "none":
		return ""
	case format == "decimalZero" && n < 10:
		return "0" + text
	case strings.HasSuffix(format, "Letter") && n >= 1 && n <= 26:
		text = "abcdefghijklmnopqrstuvwxyz"[n-1 : n]
	case strings.HasSuffix(format, "Roman") && n >= 1 && n <= romanMax:
		text = strings.Repeat("x", n/10) +
			[]string{"", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"}[n%10]
	}
	if strings.HasPrefix(format, "upper") {
		return strings.ToUpper(text)
	}
	return text
}
