package guest

import (
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/lower"
)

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
		"series", array(result.Series, func(series lower.Series) string {
			return object("site", quote(series.Site.String()))
		}),
		"tensor", quote(tensorName(result.Plan.Tensor)),
		"frac", strconv.Itoa(lower.FractionBits),
		"steps", array(result.Plan.Steps, describeStep),
	)
}
