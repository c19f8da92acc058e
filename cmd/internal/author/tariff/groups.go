package tariff

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// A text such as BE/NL, A-C or SW* is one category. If its author meant several, "else" takes their
// rows. Real categories have such names too, so only the author's rows can prove the mistake.

// A letterCode has a few capitals or one small letter, and then perhaps a number.
const letterCode = `(\p{Lu}{1,3}|\p{Ll})(\d{0,6})`

// A namedStep is a month, a day of the week or a credit rating, whose order is not alphabetical.
const namedStep = `(?:(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec|mon|tue|wed|thu|fri|sat|` +
	`sun)\pL*\.?|(?:A{1,3}|B{1,3}|C{1,3})[+-]?)`

var (
	separators = lazyregexp.New(`(?i) ?(?:[/|\\,;、]| or ) ?`)
	// conjunctions are common in names, so they suggest a list only between codes.
	conjunctions = lazyregexp.New(`(?i) ?(?:[&+・]| and ) ?`)
	shortCodes   = lazyregexp.New(`^` + letterCode + `(?:(?: ?[&+] ?| and )` + letterCode +
		`)+$|^\p{Lu}(?: \p{Lu})+$|^\p{Lu}{2}(?: \p{Lu}{2})+$`)
	codeRange = lazyregexp.New(`^` + letterCode + `(?: ?` + dash + ` ?| to )` + letterCode + `$`)
	stepRange = lazyregexp.New(`^` + namedStep + `(?: ?` + dash + ` ?| to )` + namedStep + `$`)
	wholeCode = lazyregexp.New(`^` + letterCode + `(?:\.\d+)?$`)
	wildcard  = lazyregexp.New(`^([^*]*)\*+$|^(\p{Lu}[\p{Lu}\d]{0,3})[?%]+$`)
)

// A group is the reading of a category's name as several categories.
type group struct {
	// parts has the items of a list.
	parts []string
	// covers is set for a range or a wildcard.
	covers func(value string) bool
	// weak reports that many names have this form.
	weak bool
}

// codeOrder returns a text that sorts codes by their length, their letters and their number.
func codeOrder(letters, number string) string {
	return fmt.Sprintf("%d%s%6s", len(letters), letters, number)
}

// groupIn returns the categories for which a name may stand, and reports whether there are any.
func groupIn(name string) (group, bool) {
	text := plainly(strings.ReplaceAll(name, "\n", "|"))

	if m := codeRange.FindStringSubmatch(text); m != nil {
		low, high := codeOrder(m[1], m[2]), codeOrder(m[3], m[4])
		covers := func(value string) bool {
			v := wholeCode.FindStringSubmatch(value)
			return v != nil && low <= codeOrder(v[1], v[2]) && codeOrder(v[1], v[2]) <= high
		}
		if low < high && len(m[1]) == len(m[3]) && (m[2] == "") == (m[4] == "") {
			return group{covers: covers}, true
		}
	}
	if stepRange.MatchString(text) {
		return group{covers: func(string) bool { return false }}, true
	}
	if m := wildcard.FindStringSubmatch(text); m != nil {
		prefix := m[1] + m[2]
		covers := func(value string) bool { return value != prefix && strings.HasPrefix(value, prefix) }
		return group{covers: covers}, true
	}

	var g group
	switch {
	case strings.EqualFold(text, "n/a"):
	case separators.MatchString(text):
		g.parts = separators.Split(text, -1)
	case conjunctions.MatchString(text):
		g.parts, g.weak = conjunctions.Split(text, -1), !shortCodes.MatchString(text)
	case shortCodes.MatchString(text):
		g.parts = strings.Fields(text)
	}
	return g, len(g.parts) > 1 && !slices.Contains(g.parts, "")
}

// evidenceIn returns a value that the group has, or "". A weak group needs all its parts.
func (g group) evidenceIn(values []string) string {
	lacks := func(part string) bool { return !slices.Contains(values, part) }
	if g.weak && slices.ContainsFunc(g.parts, lacks) {
		return ""
	}

	for _, v := range values {
		if slices.Contains(g.parts, v) || g.covers != nil && g.covers(v) {
			return v
		}
	}
	return ""
}

// checkGroups reports a category beside "else" that may stand for several. It refuses one whose
// parts the rows have in place of its name.
func (b *builder) checkGroups(variable string, members []located) error {
	// Each name is compared with each value. Beyond these bounds, there is only the warning.
	const namesMax, valuesMax = 200, 2000

	binned := make(map[string]bool)
	for _, m := range members {
		binned[m.text] = true
	}
	isUnbinned := func(text string) bool { return !binned[text] }

	listed, groups := setOf(b.options.Listed, variable), make(map[string]group)
	members = slices.DeleteFunc(slices.Clone(members), func(m located) bool {
		if m.isBand || m.quoted || listed[m.text] {
			return true
		}
		g, ok := groupIn(m.text)
		groups[m.text] = g
		return !ok || g.covers == nil && !slices.ContainsFunc(g.parts, isUnbinned)
	})
	if len(members) == 0 {
		return nil
	}

	seen := setOf(b.options.Seen, variable)
	values := slices.Sorted(maps.Keys(seen))
	values = slices.DeleteFunc(values, func(v string) bool { return binned[v] })
	values = values[:min(len(values), valuesMax)]

	const fix = "list several categories in full, as ['a', 'b', 'c'], or confirm one as ['name'] or " +
		"with --categories"
	var warning error
	for i, m := range members {
		if seen[m.text] {
			continue
		}
		if i == namesMax {
			values = nil
		}

		g := groups[m.text]
		if value := g.evidenceIn(values); value != "" {
			return m.bin.errorf("%.40q is one category, which no row has, so the rows with %.40q would get "+
				"the bin \"else\"; %s", m.text, value, fix)
		}
		if warning == nil && !g.weak {
			warning = m.bin.errorf("%.40q is read as one category of %.80q, so any that it stands for get "+
				"the bin \"else\"; %s", m.text, variable, fix)
		}
	}
	b.warn(warning)
	return nil
}
