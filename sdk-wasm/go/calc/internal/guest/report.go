package guest

import (
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/lower"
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
		"numbers", array(first.Numbers, func(n formula.Number) string {
			return object("name", quote(n.Name), "unit", quote(n.Unit))
		}),
		"labels", array(labels, quote),
		"tables", array(distinctTables(variants), describeTable),
		"warnings", array(found.warnings, quote),
		"client_only", array(found.clientOnly, verbatim),
		"ties", array(found.ties, verbatim),
		"variants", strconv.Itoa(len(variants)),
		"sampled", strconv.FormatBool(slices.ContainsFunc(variants, (*formula.Formula).Sampled)),
	)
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

func describeTable(t *formula.Table) string {
	return object(
		"file", quote(t.File),
		"secret", strconv.FormatBool(t.Secret),
		"min", float(t.Limits.Low),
		"max", float(t.Limits.High),
		"numbers", strconv.Itoa(t.Numbers),
	)
}

// describePlan returns the JSON of one lowered variant.
func describePlan(f *formula.Formula, publicValues []string, result *lower.Result) string {
	var arguments []string
	for i, field := range f.PublicFields() {
		arguments = append(arguments, field.Name, quote(publicValues[i]))
	}

	var inputs []string
	for i, input := range result.Plan.Inputs {
		inputs = append(inputs, object(
			"name", quote(inputName(i)),
			"length", strconv.Itoa(len(input.Elements)),
			"bound", strconv.Itoa(result.InputBound),
		))
	}

	var outputs []string
	for i, output := range result.Outputs {
		outputs = append(outputs, object(
			"name", quote(outputName(i)),
			"length", strconv.Itoa(output.Node.Length),
			"bound", strconv.Itoa(output.Bound),
			"register", strconv.Itoa(result.Plan.Outputs[i].Register),
			"site", quote(output.Node.Site.String()),
			"accuracy", float(output.Node.Accuracy),
			"unit", float(output.Unit),
			"errors", array(output.Errors, float),
			"whole", strconv.FormatBool(output.Whole),
		))
	}

	return object(
		"arguments", object(arguments...),
		"inputs", array(inputs, verbatim),
		"outputs", array(outputs, verbatim),
		"series", array(result.Series, func(site formula.Site) string {
			return object("site", quote(site.String()))
		}),
		"tensor", quote(tensorName(result.Plan.Tensor)),
		"frac", strconv.Itoa(lower.FractionBits),
		"steps", array(result.Plan.Steps, describeStep),
	)
}

func describeStep(step lower.Step) string {
	return object(
		"op", quote(step.Op.String()),
		"a", strconv.Itoa(step.A),
		"b", strconv.Itoa(step.B),
		"offset", strconv.Itoa(step.Offset),
		"count", strconv.Itoa(step.Count),
	)
}
