package guest

import (
	"cmp"
	"slices"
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
			"growth", quote(output.Growth),
			"by_length", quote(divisionByLength(output.Node)),
		))
	}

	return object(
		"arguments", object(arguments...),
		"inputs", array(inputs, verbatim),
		"outputs", array(outputs, verbatim),
		"series", array(result.Series, func(s lower.Series) string { return describeSeries(f, s) }),
		"tensor", quote(tensorName(result.Plan.Tensor)),
		"frac", strconv.Itoa(lower.FractionBits),
		"steps", array(result.Plan.Steps, describeStep),
	)
}

func describeSeries(f *formula.Formula, s lower.Series) string {
	secret := slices.ContainsFunc(f.Nodes, func(n *formula.Node) bool {
		return n.Secret && slices.Equal(n.Site, s.Site)
	})

	return object(
		"site", quote(s.Site.String()),
		"argument", array([]float64{s.Argument.Low, s.Argument.High}, float),
		"corner", strconv.FormatBool(s.Corner),
		"secret", strconv.FormatBool(secret),
	)
}

// divisionByLength returns a line before a Decrypt that divides something made of an encrypted
// vector by that vector's length, as a cosine does. It is empty if there is none.
func divisionByLength(decrypt *formula.Node) string {
	f := decrypt.Formula
	isEncrypt := func(n *formula.Node) bool { return n.Op == formula.Encrypt }

	// These have the vector of which a node is a multiple of the squared length, of the length, or of
	// its reciprocal.
	squared, length, inverse := vectors{}, vectors{}, vectors{}

	for _, n := range f.Reach(decrypt.Operands, isEncrypt) {
		if n.Place != formula.Encrypted {
			continue
		}

		first, last := n.Operands[0], n.Operands[len(n.Operands)-1]
		switch n.Op {
		case formula.Sum:
			squared.inherit(n, squaredVector(first))
		case formula.Sqrt:
			length.inherit(n, squared[first])
		case formula.Div:
			inverse.inherit(n, length[last])
		case formula.Require, formula.Mul:
			squared.inherit(n, squared[first], squared[last])
			length.inherit(n, length[first], length[last])
		default:
		}

		divides := n.Op == formula.Mul && inverse[last] != nil
		if divides && slices.Contains(f.Reach(n.Operands[:1], isEncrypt), inverse[last]) {
			return n.Site.String()
		}
	}
	return ""
}

// vectors has an Encrypt for some nodes.
type vectors map[*formula.Node]*formula.Node

// inherit gives a node the first of some vectors that is not nil.
func (v vectors) inherit(n *formula.Node, found ...*formula.Node) {
	vector := cmp.Or(found...)
	if vector != nil {
		v[n] = vector
	}
}

// squaredVector returns the Encrypt whose squares a node has, or nil.
func squaredVector(n *formula.Node) *formula.Node {
	squares := n.Op == formula.Square || n.Op == formula.Mul && n.Operands[0] == n.Operands[1]
	if !squares || n.Operands[0].Op != formula.Encrypt {
		return nil
	}
	return n.Operands[0]
}
