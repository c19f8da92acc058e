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
}

func formatOf(paragraph, run *element) formatting {
	return formatting{
		outlineLevel: paragraph.value("outlineLvl"),
		list:         paragraph.value("numPr", "numId"), listLevel: paragraph.value("numPr", "ilvl"),
		hidden: toggle(run.child("vanish")), align: run.value("vertAlign"),
		struck: toggle(run.child("strike")), doubleStruck: toggle(run.child("dstrike")),
	}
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
	// restarts holds the numbers at which this instance begins its levels.
	restarts [listLevels]string
}

type listLevel struct {
	format, pattern string
	start, count    int
}

func numberingOf(root *element) numbering {
	definitions := map[string]*[listLevels]listLevel{}
	for _, d := range within(root, "abstractNum") {
		levels := new([listLevels]listLevel)
		for _, l := range within(d, "lvl") {
			levels[smallNumber(l.attribute("ilvl"))%listLevels] = listLevel{
				format: l.value("numFmt"), pattern: cutTo(l.value("lvlText"), spanBytesMax),
				start: smallNumber(l.value("start")),
			}
		}
		if len(definitions) < listsMax {
			definitions[d.attribute("abstractNumId")] = levels
		}
	}
	lists := numbering{}
	for _, n := range within(root, "num") {
		list := &wordList{levels: definitions[n.value("abstractNumId")]}
		for _, o := range within(n, "lvlOverride") {
			list.restarts[smallNumber(o.attribute("ilvl"))%listLevels] = o.value("startOverride")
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
	if restart := list.restarts[at]; restart != "" {
		level.start, level.count, list.restarts[at] = smallNumber(restart), 0, ""
	}
	level.count++
	for i := at + 1; i < listLevels; i++ {
		list.levels[i].count = 0
	}
	marker := level.pattern
	switch {
	case strings.TrimSpace(marker) == "":
		return ""
	case level.format == "bullet":
		return "- "
	}
	for i, l := range list.levels {
		marker = strings.ReplaceAll(marker, "%"+strconv.Itoa(i+1),
			numeral(l.format, l.start+max(l.count, 1)-1))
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

// symbol returns the character for a code in one of Word's symbol fonts, or U+FFFD.
func symbol(font, code string) string {
	known := map[string]string{
		"SymbolB1": "±", "SymbolB3": "≥", "SymbolA3": "≤", "SymbolB9": "≠", "SymbolBB": "≈",
		"SymbolB0": "°", "SymbolB4": "×", "Symbol2D": "−", "Symbol6D": "μ", "Symbol61": "α",
		"Symbol62": "β", "Symbol44": "Δ", "Symbol57": "Ω", "Symbol70": "π", "SymbolAE": "→",
		"WingdingsFC": "✓", "WingdingsFB": "✗", "WingdingsFE": "☑", "WingdingsFD": "☒",
		"WingdingsA8": "☐", "Wingdings6F": "☐", "WingdingsE0": "→",
	}
	return cmp.Or(known[font+strings.ToUpper(code[max(0, len(code)-2):])], "\ufffd")
}
