package onnx

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// This file writes the operators of ai.onnx.ml, which scikit-learn's exporter uses, as plain ones.

func readScaler(r *reader, s *source) error {
	x := s.input(0)
	var err error
	if r.types[x].Type != Number {
		if x, err = r.op(s, "Identity", nil, x); err != nil {
			return err
		}
		r.types[x] = element{}
	}
	if offset := s.Floats("offset"); len(offset) > 0 {
		if x, err = r.op(s, "Sub", nil, x, r.constant(s, offset)); err != nil {
			return err
		}
	}
	if scale := s.Floats("scale"); len(scale) > 0 {
		if x, err = r.op(s, "Mul", nil, x, r.constant(s, scale)); err != nil {
			return err
		}
	}
	return r.finishSingle(s, x)
}

// finishSingle is finish for an operator whose only output is float32, whatever its input is.
func (r *reader) finishSingle(s *source, made string) error {
	err := r.finish(s, made, s.output(0))
	r.types[s.output(0)] = element{}
	return err
}

func readBinarizer(r *reader, s *source) error {
	x := s.input(0)
	threshold := r.constant(s, []float64{s.Float("threshold", 0)})
	above, err := r.op(s, "Greater", map[string]any{"single": r.single(x)}, x, threshold)
	if err != nil {
		return err
	}
	return r.finishSingle(s, above)
}

// single returns the attribute "single" of a node that compares the tensor x: 1 for float32.
func (r *reader) single(x string) int { return int(truth(r.types[x].single())) }

// readFeatureVectorizer joins its inputs, each cut or padded with zeros to its stated width.
func readFeatureVectorizer(r *reader, s *source) error {
	widths := s.Ints("inputdimensions")
	if len(widths) != len(s.Inputs) {
		return fmt.Errorf("%d input dimensions for %d inputs", len(widths), len(s.Inputs))
	}
	parts := slices.Clone(s.Inputs)
	for i, x := range s.Inputs {
		var err error
		switch t := r.trial(x, 2); {
		case t == nil || len(t.Shape) != 2: // any other width is an error
			parts[i], err = r.op(s, "Reshape", nil, x, r.whole(s, []int{0, widths[i]}))
		case t.Shape[1] != widths[i]:
			parts[i], err = r.op(s, "Pad", nil, x, r.whole(s, []int{0, 0, 0, widths[i] - t.Shape[1]}))
		}
		if err != nil {
			return err
		}
	}
	joined, err := r.op(s, "Concat", map[string]any{"axis": 1}, parts...)
	if err != nil {
		return err
	}
	return r.finishSingle(s, joined)
}

// readZipMap keeps the tensor, and the names of its columns.
func readZipMap(r *reader, s *source) error {
	labels := s.Texts("classlabels_strings")
	for _, label := range s.Ints("classlabels_int64s") {
		labels = append(labels, strconv.Itoa(label))
	}
	s.Op = "Identity"
	r.labels[s.output(0)] = labels
	return r.emit(s.Node)
}

func readImputer(r *reader, s *source) error {
	values, missing := s.Floats("imputed_value_floats"), s.Float("replaced_value_float", 0)
	if len(values) == 0 {
		values = converted[float64](s.Ints("imputed_value_int64s"))
		missing = float64(s.Int("replaced_value_int64", 0))
	}
	s.attributes = map[string]any{"values": values, "missing": missing, "single": r.single(s.input(0))}
	return r.emit(s.Node)
}

// listOf returns the first attribute there is, as a tensor.
func (s *source) listOf(names ...string) *Tensor {
	for _, name := range names {
		switch v := s.attributes[name].(type) {
		case *Tensor:
			return v
		case []string:
			return &Tensor{Shape: []int{len(v)}, Texts: v}
		case []float64:
			return &Tensor{Shape: []int{len(v)}, Values: v}
		case []int:
			return &Tensor{Shape: []int{len(v)}, Values: converted[float64](v)}
		}
	}
	return nil
}

// readLabelEncoder reads all versions of LabelEncoder, and CategoryMapper.
func readLabelEncoder(r *reader, s *source) error {
	keys := s.listOf("keys_tensor", "keys_strings", "keys_int64s", "keys_floats")
	values := s.listOf("values_tensor", "values_strings", "values_int64s", "values_floats")
	kind, _ := s.attributes["values_tensor type"].(element)
	if s.Ints("values_int64s") != nil {
		kind.Type = Whole
	}
	// Version 1 and CategoryMapper map strings to integers, or integers to strings.
	if names := s.listOf("classes_strings", "cats_strings"); names != nil {
		keys, values, kind = names, s.listOf("cats_int64s"), element{Type: Whole}
		if s.From == "LabelEncoder" {
			values = &Tensor{Shape: names.Shape, Values: make([]float64, count(names.Shape))}
			for i := range values.Values {
				values.Values[i] = float64(i)
			}
		}
		if r.types[s.input(0)].Type != Text {
			keys, values = values, keys
		}
	}
	if keys == nil || values == nil || count(keys.Shape) != count(values.Shape) {
		return errors.New("its keys and values do not match")
	}
	otherwise := s.Tensor("default_tensor")
	switch {
	case otherwise != nil:
	case values.Texts != nil:
		kind.Type = Text
		otherwise = &Tensor{Texts: []string{s.Text("default_string", "_Unused")}}
	case kind.Type == Whole:
		otherwise = &Tensor{Values: []float64{float64(s.Int("default_int64", -1))}}
	default:
		otherwise = &Tensor{Values: []float64{s.Float("default_float", 0)}}
	}
	if count(otherwise.Shape) != 1 || (otherwise.Texts != nil) != (values.Texts != nil) {
		return errors.New("its default does not match its values")
	}
	// skl2onnx writes no default for an encoder that rejects unknown categories.
	strict := s.attributes["default_tensor"] == nil && s.attributes["default_string"] == nil &&
		s.attributes["default_int64"] == nil && s.attributes["default_float"] == nil
	s.Op = "LabelEncoder"
	s.attributes = map[string]any{
		"keys": keys, "values": values, "default": otherwise, "to": int(kind.Type),
		"wide": int(truth(kind.wide)), "single": r.single(s.input(0)),
		"strict": int(truth(strict)),
	}
	return r.emit(s.Node)
}

func readOneHotEncoder(r *reader, s *source) error {
	keys := s.listOf("cats_strings", "cats_int64s")
	if keys == nil {
		return errors.New("it has no categories")
	}
	s.attributes = map[string]any{
		"keys": keys, "zeros": s.Int("zeros", 1), "single": r.single(s.input(0)),
	}
	return r.emit(s.Node)
}

// transform applies the node's post_transform to the scores x.
func (r *reader) transform(s *source, x string) (string, error) {
	switch post := s.Text("post_transform", "NONE"); post {
	case "NONE":
		return x, nil
	case "LOGISTIC":
		return r.op(s, "Sigmoid", nil, x)
	case "SOFTMAX":
		return r.op(s, "Softmax", nil, x)
	default:
		return "", fmt.Errorf("post_transform %s is not supported", post)
	}
}

// affine multiplies by coefficients, a row for each target, and adds intercepts.
func (r *reader) affine(
	s *source, coefficients, intercepts []float64, targets int,
) (string, error) {
	if targets < 1 || len(coefficients) == 0 || len(coefficients)%targets != 0 {
		return "", fmt.Errorf("%d coefficients for %d targets", len(coefficients), targets)
	}
	if len(intercepts) > 0 && len(intercepts) != targets {
		return "", fmt.Errorf("%d intercepts for %d targets", len(intercepts), targets)
	}
	columns := len(coefficients) / targets
	weights := make([]float64, len(coefficients))
	gather(weights, coefficients, []int{columns, targets}, []int{1, columns}, 0)
	x, err := r.op(s, "MatMul", nil, s.input(0), r.constant(s, weights, columns, targets))
	if err != nil || len(intercepts) == 0 {
		return x, err
	}
	return r.op(s, "Add", nil, x, r.constant(s, intercepts))
}

func readLinearRegressor(r *reader, s *source) error {
	targets := s.Int("targets", 1)
	if post := s.Text("post_transform", "NONE"); targets == 1 && post != "NONE" {
		// The specification applies it, and onnxruntime does not.
		return fmt.Errorf("post_transform %.80s of one target is not supported", post)
	}
	x, err := r.affine(s, s.Floats("coefficients"), s.Floats("intercepts"), targets)
	if err != nil {
		return err
	}
	if x, err = r.transform(s, x); err != nil {
		return err
	}
	return r.finish(s, x, s.output(0))
}

func readLinearClassifier(r *reader, s *source) error {
	intercepts := s.Floats("intercepts")
	targets := len(intercepts)
	if targets == 0 {
		targets = max(1, count(s.classes().Shape))
	}
	x, err := r.affine(s, s.Floats("coefficients"), intercepts, targets)
	if err != nil {
		return err
	}
	return r.classify(s, x, targets, mixed)
}

// classes returns the labels of a classifier.
func (s *source) classes() *Tensor {
	if t := s.listOf("classlabels_strings", "classlabels_ints", "classlabels_int64s"); t != nil {
		return t
	}
	return &Tensor{Shape: []int{0}, Values: []float64{}}
}

// single is the meaning of one score for two classes. The score belongs to the second class.
type single int

const (
	distance single = iota // from 0, which is between the classes; the first class has its negative
	share                  // of 1, the rest of which is the first class's
	mixed                  // a distance for the label, and written as if it were a share
)

// classify turns scores, one for each class, into the outputs of a classifier: the label and the
// numbers of all classes.
func (r *reader) classify(s *source, x string, width int, kind single) error {
	classes := s.classes()
	if width == 1 && count(classes.Shape) == 2 {
		return r.classifyTwo(s, x, kind)
	}
	if width != count(classes.Shape) {
		return fmt.Errorf("%d scores for %d classes", width, count(classes.Shape))
	}
	numbers, err := r.transform(s, x)
	if err != nil {
		return err
	}
	return r.answer(s, x, numbers, classes)
}

func (r *reader) classifyTwo(s *source, x string, kind single) error {
	switch s.Text("post_transform", "NONE") {
	case "LOGISTIC":
		kind = share
	case "SOFTMAX":
		return errors.New("post_transform SOFTMAX of one score for two classes is not supported: " +
			"export the model with LOGISTIC, or with a score for each class")
	}
	x, err := r.transform(s, x)
	if err != nil {
		return err
	}
	numbers, err := r.both(s, x, kind != distance)
	if err != nil {
		return err
	}
	scores := numbers
	if kind == mixed {
		if scores, err = r.both(s, x, false); err != nil {
			return err
		}
	}
	return r.answer(s, scores, numbers, s.classes())
}

// both puts the first class's score before the second's.
func (r *reader) both(s *source, second string, shares bool) (string, error) {
	op, inputs := "Neg", []string{second}
	if shares {
		op, inputs = "Sub", []string{r.constant(s, []float64{1}), second}
	}
	first, err := r.op(s, op, nil, inputs...)
	if err != nil {
		return "", err
	}
	return r.op(s, "Concat", map[string]any{"axis": 1}, first, second)
}

// answer writes the label with the largest score, and the numbers of all classes.
func (r *reader) answer(s *source, scores, numbers string, classes *Tensor) error {
	if s.output(0) != "" {
		best, err := r.op(s, "ArgMax", map[string]any{"axis": 1, "keepdims": 0}, scores)
		if err != nil {
			return err
		}
		names := r.name(s)
		r.model.Constants[names] = classes
		r.types[names] = element{Type: Whole}
		if classes.Texts != nil {
			r.types[names] = element{Type: Text}
		}
		label, err := r.op(s, "Gather", nil, names, best)
		if err != nil {
			return err
		}
		if err := r.finish(s, label, s.output(0)); err != nil {
			return err
		}
	}
	if s.output(1) == "" {
		return nil
	}
	return r.copy(s, numbers, s.output(1))
}

// kernel compares each row with the support vectors.
func (r *reader) kernel(s *source, vectors []float64, number int) (string, error) {
	x, columns, p := s.input(0), len(vectors)/number, s.Floats("kernel_params")
	for len(p) < 3 {
		p = append(p, 0)
	}
	gamma, shift, degree := p[0], p[1], p[2]
	kind := s.Text("kernel_type", "LINEAR")
	factor := map[string]float64{"LINEAR": 1, "RBF": 2 * gamma, "POLY": gamma, "SIGMOID": gamma}[kind]
	weights, lengths := make([]float64, len(vectors)), make([]float64, number)
	for i := range number {
		v := vectors[i*columns : (i+1)*columns]
		lengths[i] = gamma * dot(v, v)
		for k := range v {
			weights[k*number+i] = factor * v[k]
		}
	}
	near, err := r.op(s, "MatMul", nil, x, r.constant(s, weights, columns, number))
	if err != nil || kind == "LINEAR" {
		return near, err
	}
	if kind != "RBF" {
		if near, err = r.op(s, "Add", nil, near, r.constant(s, []float64{shift})); err != nil {
			return "", err
		}
		if kind == "SIGMOID" {
			return r.op(s, "Tanh", nil, near)
		}
		return r.op(s, "Pow", nil, near, r.constant(s, []float64{degree}))
	}
	return r.rbf(s, near, lengths, gamma)
}

// rbf finishes an RBF kernel: exp(-gamma*|x-v|^2), from 2*gamma*x*v and gamma*|v|^2.
func (r *reader) rbf(s *source, near string, lengths []float64, gamma float64) (string, error) {
	square, err := r.op(s, "Mul", nil, s.input(0), s.input(0))
	if err != nil {
		return "", err
	}
	own, err := r.op(s, "ReduceSum", nil, square, r.whole(s, []int{1}))
	if err != nil {
		return "", err
	}
	if own, err = r.op(s, "Mul", nil, own, r.constant(s, []float64{gamma})); err != nil {
		return "", err
	}
	if near, err = r.op(s, "Sub", nil, near, own); err != nil {
		return "", err
	}
	if near, err = r.op(s, "Sub", nil, near, r.constant(s, lengths)); err != nil {
		return "", err
	}
	return r.op(s, "Exp", nil, near)
}

func readMachineRegressor(r *reader, s *source) error {
	number := s.Int("n_supports", 0)
	coefficients, vectors := s.Floats("coefficients"), s.Floats("support_vectors")
	x := s.input(0)
	var err error
	if number > 0 {
		if len(vectors) == 0 || len(vectors)%number != 0 || len(coefficients) != number {
			return fmt.Errorf("mismatched sizes: %d support vectors, %d vector elements and %d coefficients",
				number,
				len(vectors), len(coefficients))
		}
		if x, err = r.kernel(s, vectors, number); err != nil {
			return err
		}
	}
	weights := r.constant(s, coefficients, len(coefficients), 1)
	if x, err = r.op(s, "MatMul", nil, x, weights); err != nil {
		return err
	}
	if x, err = r.op(s, "Add", nil, x, r.constant(s, s.Floats("rho"))); err != nil {
		return err
	}
	return r.finishSingle(s, x)
}

func readMachineClassifier(r *reader, s *source) error {
	classes := count(s.classes().Shape)
	sizes, vectors, rho := s.Ints("vectors_per_class"), s.Floats("support_vectors"), s.Floats("rho")
	number := 0
	for _, n := range sizes {
		if n < 0 || n > 1<<26 {
			return fmt.Errorf("a class has %d support vectors", n)
		}
		number += n
	}
	if number == 0 {
		if classes < 3 || len(rho) == 0 {
			return errors.New("it has no support vectors: export the model as a LinearClassifier")
		}
		x, err := r.affine(s, s.Floats("coefficients"), slices.Repeat(rho[:1], classes), classes)
		if err != nil {
			return err
		}
		return r.classify(s, x, classes, distance)
	}
	coefficients, pairs := s.Floats("coefficients"), classes*(classes-1)/2
	if classes < 2 || classes > 4096 || len(sizes) != classes || len(vectors) == 0 ||
		len(vectors)%number != 0 || len(coefficients) != (classes-1)*number || len(rho) != pairs ||
		pairs > (1<<26)/number {
		return fmt.Errorf("its attributes do not match %d classes and %d support vectors",
			classes, number)
	}
	x, err := r.kernel(s, vectors, number)
	if err != nil {
		return err
	}
	weights := pairWeights(coefficients, sizes, number, pairs)
	if x, err = r.op(s, "MatMul", nil, x, r.constant(s, weights, number, pairs)); err != nil {
		return err
	}
	if x, err = r.op(s, "Add", nil, x, r.constant(s, rho)); err != nil {
		return err
	}
	return r.decide(s, x, classes)
}

// pairWeights lays out the coefficients of the support vectors for each pair of classes.
func pairWeights(coefficients []float64, sizes []int, number, pairs int) []float64 {
	starts := make([]int, len(sizes))
	for i := 1; i < len(sizes); i++ {
		starts[i] = starts[i-1] + sizes[i-1]
	}
	weights, pair := make([]float64, number*pairs), 0
	for a := range sizes {
		for b := a + 1; b < len(sizes); b++ {
			for i := starts[a]; i < starts[a]+sizes[a]; i++ {
				weights[i*pairs+pair] = coefficients[(b-1)*number+i]
			}
			for i := starts[b]; i < starts[b]+sizes[b]; i++ {
				weights[i*pairs+pair] = coefficients[a*number+i]
			}
			pair++
		}
	}
	return weights
}

// decide turns the scores of pairs into the label and, if the model was trained for them,
// probabilities.
func (r *reader) decide(s *source, x string, classes int) error {
	attributes := map[string]any{"classes": classes}
	won, err := r.op(s, "Votes", attributes, x)
	if err != nil {
		return err
	}
	a, b := s.Floats("prob_a"), s.Floats("prob_b")
	if len(a) == 0 {
		if classes == 2 { // onnxruntime puts the score second, although it favours the first class
			if x, err = r.both(s, x, false); err != nil {
				return err
			}
		}
		return r.answer(s, won, x, s.classes())
	}
	if len(a) != len(b) || len(a) != classes*(classes-1)/2 {
		return fmt.Errorf("prob_a and prob_b have %d and %d values for %d classes",
			len(a), len(b), classes)
	}
	slopes, shifts := make([]float64, len(a)), make([]float64, len(b))
	for i := range a {
		slopes[i], shifts[i] = -a[i], -b[i]
	}
	if x, err = r.op(s, "Mul", nil, x, r.constant(s, slopes)); err != nil {
		return err
	}
	if x, err = r.op(s, "Add", nil, x, r.constant(s, shifts)); err != nil {
		return err
	}
	if x, err = r.op(s, "Sigmoid", nil, x); err != nil {
		return err
	}
	// Also for two classes: the original stops a little before the exact answer.
	if x, err = r.op(s, "Coupling", attributes, x); err != nil {
		return err
	}
	return r.answer(s, won, x, s.classes())
}

// positive reports whether no number is below 0.
func positive(list []float64) bool {
	return !slices.ContainsFunc(list, func(x float64) bool { return x < 0 || math.IsNaN(x) })
}
