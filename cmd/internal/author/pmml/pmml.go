// Package pmml reads the additive models of the Predictive Model Markup Language, versions 3.2 to
// 4.4: Scorecard, RegressionModel and GeneralRegressionModel. docs/reference/pmml.md lists the
// supported elements.
//
// A file is compiled to expressions, one for each summand of a score. [reader.tabulate] then finds
// the bands of each expression by evaluating it on intervals instead of single values. Every
// element and attribute is either read, known not to affect a score, or refused by its name.
package pmml

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A reader converts a document to a model.
type reader struct {
	*document

	model *additive.Model
	// definitions has the DataField or DerivedField of each name, and inputs the active fields.
	definitions map[string]*element
	inputs      map[string]*input
	// fields has the compiled fields. A nil entry marks one that is being compiled.
	fields  map[string]*expression
	nesting int
	// target is the name of the predicted field.
	target   string
	summands []summand
	// alternatives has the elements that apply only if no earlier one does.
	alternatives []*alternative
	// work counts the steps of all evaluations.
	work int
}

// A summand is a part of a score.
type summand struct {
	*expression

	// name and source identify it in errors.
	name   string
	source *element
	score  int
	// baseline is that of a scorecard's characteristic.
	baseline float64
}

// Read returns the model in a PMML file. It has not been narrowed.
func Read(raw []byte) (*additive.Model, error) {
	d, err := parse(raw)
	if err != nil {
		return nil, err
	}
	top, err := modelIn(d.root)
	if err != nil {
		return nil, err
	}

	r := &reader{
		document: d, model: &additive.Model{Source: "PMML " + top.name, Intercepts: []float64{0}},
		definitions: make(map[string]*element), inputs: make(map[string]*input),
		fields: make(map[string]*expression),
	}
	if top.choice("isScorable", "true", "1", "false", "0"); slices.Contains([]string{"false", "0"},
		top.get("isScorable")) {
		top.unsupported("isScorable", "export the model for scoring")
	}
	top.choice("x-mathContext", "double")
	r.readFields(top)

	switch top.name {
	case "Scorecard":
		r.readScorecard(top)
	case "RegressionModel":
		r.readRegression(top)
	default:
		r.readGeneral(top)
	}

	outputs := r.readOutputs(top.child("Output"))
	if r.err == nil {
		r.tabulate()
	}
	if r.err == nil {
		r.readTargets(top.child("Targets"))
		r.readVerification(top.child("ModelVerification"), outputs)
		r.reportAlternatives()
		d.checkUnread(d.root)
	}
	if r.err != nil {
		return nil, r.err
	}

	r.model.Warnings = d.allWarnings()
	return r.model, nil
}

// modelIn returns the only model of a document.
func modelIn(root *element) (*element, error) {
	const (
		trees = "save the trees with XGBoost, LightGBM or CatBoost, and pass that file or a model of " +
			"scikit-learn to Python's cerberus_host.export"
		others = "train it in scikit-learn, PyTorch or Keras and pass it to Python's " +
			"cerberus_host.export, or import it as ONNX"
	)

	model := root.child("Scorecard", "RegressionModel", "GeneralRegressionModel")
	for _, e := range root.children {
		switch {
		case e == model:
		case e.name == "TreeModel" || e.name == "RuleSetModel":
			e.failf("%s is not supported; %s", e.name, trees)
		case e.name == "MiningModel":
			e.failf("MiningModel is not supported; export a regression on its own, or %s", trees)
		case strings.HasSuffix(e.name, "Model") || e.name == "NeuralNetwork":
			e.failf("%.80s is not supported; %s", e.name, others)
		}
	}

	if model == nil {
		root.failf("the file has no Scorecard, RegressionModel or GeneralRegressionModel")
	}
	return model, root.document.err
}

// classes returns the listed values of the target.
func (r *reader) classes() (names []string) {
	target := r.definitions[r.target]
	for i := 0; target != nil && i < len(target.children); i++ {
		if v := target.children[i]; v.name == "Value" && slices.Contains([]string{"", "valid"},
			v.get("property")) {
			names = append(names, v.get("value"))
		}
	}
	return names
}

// setClasses gives the model the softmax of one score for each class. It returns the score of each
// class and its factor there, because two classes need only the difference of theirs.
func (r *reader) setClasses(top *element, classes []string) (scores []int, factors []float64) {
	const classesMax = 256
	m := r.model
	m.Labels = classes
	if n := len(classes); n < 2 || n > classesMax || slices.Contains(classes, "") ||
		len(slices.Compact(slices.Sorted(slices.Values(classes)))) < n {
		top.failf("%s must have 2 to %d distinct target categories", top.name, classesMax)
		return nil, nil
	}

	if len(classes) == 2 {
		m.Steps = []recipe.Line{&recipe.Form{Form: recipe.Sigmoid}}
		return []int{0, 0}, []float64{-1, 1}
	}

	m.Steps = []recipe.Line{&recipe.Form{Form: recipe.Softmax}}
	m.Intercepts = make([]float64, len(classes))
	for i := range classes {
		scores = append(scores, i)
		factors = append(factors, 1)
	}
	return scores, factors
}

func (r *reader) setLink(top *element, link string, exponent float64) {
	if err := r.model.SetLink(link, exponent); err != nil {
		top.failf("%v", err)
	}
}

// addSummand adds a multiple of an expression to a score.
func (r *reader) addSummand(source *element, score int, coefficient float64, x *expression) {
	r.model.Parameters++
	scaled := combine(func(e *evaluation) value {
		return e.multiply(number(coefficient), e.defined(x.evaluate(e)))
	}, x)

	var names []string
	for _, in := range x.inputs {
		names = append(names, in.name)
	}
	r.summands = append(r.summands, summand{
		expression: scaled, source: source, score: score,
		name: fmt.Sprintf("the term in %.200s", strings.Join(names, " and ")),
	})
}

// readTargets applies the limits and the scale of a regression's result.
func (r *reader) readTargets(targets *element) {
	target := targets.child("Target")
	if target == nil {
		return
	}
	if name := target.get("field"); name != "" && r.target != "" && name != r.target {
		target.warnf("the Target names the field %.80q, but is applied to %.80q", name, r.target)
	}
	if r.model.Labels != nil {
		return
	}

	factor, constant := target.number("rescaleFactor", 1), target.number("rescaleConstant", 0)
	r.model.Transform(factor, constant)

	low, high := target.number("min", math.Inf(-1)), target.number("max", math.Inf(1))
	if !math.IsInf(low, 0) || !math.IsInf(high, 0) {
		low, high = float64(factor*low)+constant, float64(factor*high)+constant
		r.model.Clip(min(low, high), max(low, high))
	}
}

// readOutputs returns the output fields by their names. It refuses those that transform the result.
func (r *reader) readOutputs(output *element) map[string]*element {
	outputs := make(map[string]*element)
	for _, field := range output.all("OutputField") {
		name := field.required("name")
		switch feature := field.get("feature"); feature {
		case "transformedValue", "decision":
			field.failf("the OutputField %.80q with feature=%q is not supported; remove it to import the "+
				"predicted value, and transform the answers instead", name, feature)
		case "", "predictedValue", "probability", "reasonCode":
			outputs[name] = &element{document: r.document, name: field.name, attributes: field.attributes}
		default:
			r.model.Notes = append(r.model.Notes,
				fmt.Sprintf("the Brain leaves out the output %.80q (%.40s)", name, feature))
		}
		field.skip(outputFieldParts)
	}
	return outputs
}
