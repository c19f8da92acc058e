package importer

import (
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

// addReferences gives each input the value with which explanations compare it, unless the section
// has no room for all.
func (t *table) addReferences(section *about.Section) {
	before := section.Languages["en"]
	text := before
	text.Inputs = maps.Clone(before.Inputs)
	for i, col := range t.client.columns {
		if !col.asked() || col.text {
			continue
		}
		in := text.Inputs[col.name]
		in.Reference = t.typical(i)
		if in.Reference != "" && in.Reference == abi.Printable(in.Reference, about.ProseBytesMax) {
			text.Inputs[col.name] = in
		}
	}
	section.Languages["en"] = text
	if file, err := indented(section); err != nil || len(file) > about.BytesMax {
		section.Languages["en"] = before
	}
}

// fewIntegers is the most different integers in a column that is taken for categories.
const fewIntegers = 8

// typical returns the commonest category of a column, or else its mean, which is rounded if all
// values are integers. It returns "" for a column without values.
func (t *table) typical(at int) string {
	col, counts := &t.client.columns[at], map[string]int{}
	sentinel, hasSentinel := col.sentinel()
	sum, n, whole := 0.0, 0.0, true
	for _, row := range t.rows {
		switch v := row[at].number; {
		case !col.numeric():
			counts[row[at].text]++
		case !finite(v) || hasSentinel && v == sentinel:
		default:
			counts[number(v)]++
			sum, n, whole = sum+v, n+1, whole && v == math.Trunc(v)
		}
	}
	if n == 0 || col.codes != nil || whole && len(counts) <= fewIntegers {
		candidates, commonest := slices.Sorted(maps.Keys(counts)), ""
		if !col.numeric() {
			candidates = col.choices()
		}
		delete(counts, "")
		for _, value := range candidates {
			if counts[value] > counts[commonest] {
				commonest = value
			}
		}
		return commonest
	}
	mean, _ := strconv.ParseFloat(strconv.FormatFloat(sum/n, 'g', 6, 64), 64)
	if whole {
		mean = math.Floor(sum/n + 0.5)
	}
	if col.ranged() {
		mean = min(max(mean, col.low), col.high)
	}
	return number(mean)
}
