package inputs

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

// Summary returns the default description of a Brain. It names the first columns, which say more to
// a search than the model's name.
func (c *Client) Summary(name string) string {
	const columnsMax, bytesMax = 12, 40
	var names []string
	for _, col := range c.Columns {
		if col.asked() && !c.picture && len(names) < columnsMax {
			names = append(names, abi.Printable(col.Name, bytesMax))
		}
	}

	text := "Gives the answers of the trained model " + name
	if len(names) > 0 {
		text += ", from " + strings.Join(names, ", ")
	}
	if len(names) > 0 && c.Asked() > len(names) {
		text += " and more"
	}
	return text + "."
}

// About describes the inputs, for the author to correct and to add units to. Clients take their
// warnings from it, and refuse a number outside a range that is not advisory. If the section would
// be too large, it goes without the longest descriptions.
func (c *Client) About(name, notFor string) *about.Section {
	text := about.Text{Title: name, NotFor: notFor, Inputs: make(map[string]about.Input)}
	var described []string
	sizes := make(map[string]int)
	for _, col := range c.Columns {
		if !col.asked() {
			continue
		}
		// An additive model has a bin or a substitute for each value that may be missing.
		text.WarnMissing = text.WarnMissing || col.Empty && !col.Banded
		if in := c.describe(&col); in.Min != nil || in.Max != nil || in.Categories != nil {
			text.Inputs[col.Name], described = in, append(described, col.Name)
			sizes[col.Name] = len(in.Categories)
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

// StatesRanges reports whether the module's texts can have the ranges of the columns. A projected
// model needs them only for warnings, which many ordinary rows of an embedding would get by chance.
func (c *Client) StatesRanges() bool {
	const warnedMax = 127
	return !c.picture && c.Asked() <= rangesMax && (!c.Projected || c.Asked() <= warnedMax)
}

// describe returns a column's range or categories. There is no range for clamped numbers, which
// clients must not refuse, nor for pixels or very many columns. A number that is too large for the
// vector is refused in any case.
func (c *Client) describe(col *Column) (in about.Input) {
	if col.Ranged() && c.Outside != spec.OutsideClamp && c.StatesRanges() {
		in.Range = about.Range{Min: &col.Low, Max: &col.High, Advisory: c.warns()}
		if v, ok := col.Sentinel(); ok {
			in.Missing = &v
		}
	}
	if col.Limits != nil && c.StatesRanges() {
		in.Range = *col.Limits
	}

	for _, code := range col.Codes {
		in.Categories = append(in.Categories, show.Number(code))
	}

	if col.Values != nil && col.long() && !col.unlisted && len(col.choices()) > 0 {
		in.Categories = col.choices()
		in.Help = abi.Printable("The model was trained on "+show.List(in.Categories)+".",
			about.ProseBytesMax)
		if abi.ValidLabel(in.Categories[0]) {
			in.Example = in.Categories[0]
		}
	}
	return in
}

// AddReferences gives each input the value with which explanations compare it, unless the section
// has no room for all.
func (t *Table) AddReferences(section *about.Section) {
	before := section.Languages["en"]
	text := before
	text.Inputs = maps.Clone(before.Inputs)
	for i, col := range t.Client.Columns {
		if !col.asked() || col.Text {
			continue
		}
		in := text.Inputs[col.Name]
		in.Reference = t.typical(i)
		if in.Reference != "" && in.Reference == abi.Printable(in.Reference, about.ProseBytesMax) {
			text.Inputs[col.Name] = in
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
func (t *Table) typical(at int) string {
	col := &t.Client.Columns[at]
	counts := map[string]int{}
	sentinel, hasSentinel := col.Sentinel()
	sum := 0.0
	n := 0.0
	whole := true
	for _, row := range t.Rows {
		switch v := row[at].Number; {
		case !col.Numeric():
			counts[row[at].Text]++
		case !num.Finite(v) || hasSentinel && v == sentinel:
		default:
			counts[show.Number(v)]++
			sum, n, whole = sum+v, n+1, whole && v == math.Trunc(v)
		}
	}

	if n == 0 || col.Codes != nil || whole && len(counts) <= fewIntegers {
		candidates := slices.Sorted(maps.Keys(counts))
		commonest := ""
		if !col.Numeric() {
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
	if col.Ranged() {
		mean = min(max(mean, col.Low), col.High)
	}
	return show.Number(mean)
}
