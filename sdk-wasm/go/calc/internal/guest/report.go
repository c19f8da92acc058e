package guest

import (
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
)

// describeBrain returns the JSON of what all variants have in common.
func describeBrain(variants []*formula.Formula) string {
	var labels []string
	known := make(map[string]bool)
	for _, f := range variants {
		if f.Label == nil {
			continue
		}

		for _, label := range f.Label.Names {
			if !known[label] {
				known[label] = true
				labels = append(labels, label)
			}
		}
	}

	first, found := variants[0], reviewVariants(variants)
	return object(
		"name", quote(first.Name),
		"version", quote(first.Version),
		"intended_use", quote(first.IntendedUse),
		"limits_of_use", quote(first.LimitsOfUse),
		"fields", array(first.Fields, describeField),
		"numbers", array(first.Numbers, describeNumber),
		"labels", array(labels, quote),
		"tables", array(distinctTables(variants), describeTable),
		"warnings", array(found.warnings, quote),
		"client_only", array(found.clientOnly, verbatim),
		"ties", array(found.ties, verbatim),
		"variants", strconv.Itoa(len(variants)),
		"sampled", strconv.FormatBool(slices.ContainsFunc(variants, (*formula.Formula).Sampled)),
	)
}

func describeNumber(n formula.Number) string {
	var length string
	if n.IsVector() {
		length = strconv.Itoa(n.Node.Length)
	}
	return object("name", quote(n.Name), "unit", quote(n.Unit), "length", length)
}

func describeField(field *formula.Field) string {
	var length, values, low, high string
	if field.Type == formula.ArrayField {
		length = strconv.Itoa(field.Length)
	}
	if field.Type == formula.EnumField {
		values = array(field.Values, quote)
	}
	if field.Type == formula.NumberField || field.Type == formula.ArrayField {
		low, high = float(field.Limits.Low), float(field.Limits.High)
	}

	return object(
		"name", quote(field.Name),
		"type", quote(string(field.Type)),
		"public", strconv.FormatBool(field.Public),
		"optional", strconv.FormatBool(field.Fallback != nil),
		"length", length,
		"values", values,
		"min", low,
		"max", high,
		"whole", strconv.FormatBool(field.Whole),
		"unit", quote(field.Unit),
		"default", quote(defaultText(field)),
	)
}

// defaultText returns a field's default for people, or "" if it has none.
func defaultText(field *formula.Field) string {
	switch {
	case field.Fallback == nil:
		return ""
	case field.Type == formula.EnumField:
		return field.Values[slices.Index(field.Fallback, 1)]
	case field.Type == formula.BooleanField:
		return strconv.FormatBool(field.Fallback[0] == 1)
	case field.Type == formula.NumberField:
		return strconv.FormatFloat(field.Fallback[0], 'f', -1, 64)
	default:
		return "an array of the author's"
	}
}
