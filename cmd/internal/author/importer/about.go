package importer

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// summary returns the default description of a Brain. It names the first columns, which say more to
// a search than the model's name.
func (c *client) summary(name string) string {
	const columnsMax, bytesMax = 12, 40
	var names []string
	for _, col := range c.columns {
		if col.asked() && !c.picture && len(names) < columnsMax {
			names = append(names, abi.Printable(col.name, bytesMax))
		}
	}
	text := "Gives the answers of the trained model " + name
	if len(names) > 0 {
		text += ", from " + strings.Join(names, ", ")
	}
	if len(names) > 0 && c.asked() > len(names) {
		text += " and more"
	}
	return text + "."
}

// about describes the inputs, for the author to correct and to add units to. Clients take their
// warnings from it, and refuse a number outside a range that is not advisory. If the section would
// be too large, it goes without the longest descriptions.
func (c *client) about(name, notFor string) *about.Section {
	text := about.Text{Title: name, NotFor: notFor, Inputs: make(map[string]about.Input)}
	var described []string
	sizes := make(map[string]int)
	for _, col := range c.columns {
		if !col.asked() {
			continue
		}
		// An additive model has a bin or a substitute for each value that may be missing.
		text.WarnMissing = text.WarnMissing || col.empty && !col.banded
		if in := c.describe(&col); in.Min != nil || in.Max != nil || in.Categories != nil {
			text.Inputs[col.name], described = in, append(described, col.name)
			sizes[col.name] = len(in.Categories)
		}
	}
	slices.SortStableFunc(described, func(a, b string) int { return cmp.Compare(sizes[a], sizes[b]) })
	section := &about.Section{About: about.Version, Languages: map[string]about.Text{"en": text}}
	for _, name := range slices.Backward(described) {
		if file, err := show.JSON(section); err == nil && len(file) <= about.BytesMax {
			break
		}
		delete(text.Inputs, name)
	}
	return section
}

// rangesMax is the largest number of columns whose ranges fit into a module's texts.
const rangesMax = 500

// statesRanges reports whether the module's texts can have the ranges of the columns. A projected
// model needs them only for warnings, which many ordinary rows of an embedding would get by chance.
func (c *client) statesRanges() bool {
	const warnedMax = 127
	return !c.picture && c.asked() <= rangesMax && (!c.projected || c.asked() <= warnedMax)
}

// describe returns a column's range or categories. There is no range for clamped numbers, which
// clients must not refuse, nor for pixels or very many columns. A number that is too large for the
// vector is refused in any case.
func (c *client) describe(col *column) (in about.Input) {
	if col.ranged() && c.outside != spec.OutsideClamp && c.statesRanges() {
		in.Range = about.Range{Min: &col.low, Max: &col.high, Advisory: c.warns()}
		if v, ok := col.sentinel(); ok {
			in.Missing = &v
		}
	}
	if col.limits != nil && c.statesRanges() {
		in.Range = *col.limits
	}
	for _, code := range col.codes {
		in.Categories = append(in.Categories, show.Number(code))
	}
	if col.values != nil && col.long() && !col.unlisted && len(col.choices()) > 0 {
		in.Categories = col.choices()
		in.Help = abi.Printable("The model was trained on "+show.List(in.Categories)+".",
			about.ProseBytesMax)
		if abi.ValidLabel(in.Categories[0]) {
			in.Example = in.Categories[0]
		}
	}
	return in
}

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
	if file, err := show.JSON(section); err != nil || len(file) > about.BytesMax {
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
		case !num.Finite(v) || hasSentinel && v == sentinel:
		default:
			counts[show.Number(v)]++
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
	return show.Number(mean)
}
