package onnx

import (
	"errors"
	"fmt"
	"slices"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// rewrites returns the functions that normalise a file's operators to those of [operators].
func rewrites() map[string]rewrite {
	return map[string]rewrite{
		"Constant":           readConstant,
		"Gemm":               readGemm,
		"Cast":               readCast,
		"CastLike":           readCastLike,
		"Div":                readTruncating,
		"Pow":                readTruncating,
		"Less":               readCompare,
		"LessOrEqual":        readCompare,
		"Greater":            readCompare,
		"GreaterOrEqual":     readCompare,
		"Equal":              readCompare,
		"Reshape":            readReshape,
		"Dropout":            readDropout,
		"BatchNormalization": readBatchNormalization,
		"ConstantOfShape":    readConstantOfShape,
		"If":                 readIf,

		"Softmax":    readSoftmax,
		"LogSoftmax": readSoftmax,
		"Hardmax":    readSoftmax,

		"Squeeze":         withInputs("axes"),
		"Unsqueeze":       withInputs("axes"),
		"Split":           withInputs("split"),
		"Slice":           withInputs("starts", "ends", "axes"),
		"Pad":             withInputs("pads", "value"),
		"Clip":            withInputs("min", "max"),
		"TopK":            withInputs("k"),
		"ReduceSum":       withInputs("axes"),
		"ReduceMean":      readReduction,
		"ReduceProd":      withInputs("axes"),
		"ReduceMax":       readReduction,
		"ReduceMin":       readReduction,
		"ReduceLogSumExp": withInputs("axes"),
		"ReduceSumSquare": readNorm,
		"ReduceL1":        readNorm,
		"ReduceL2":        readNorm,
		"ReduceLogSum":    readNorm,

		"Scaler":                 readScaler,
		"Binarizer":              readBinarizer,
		"FeatureVectorizer":      readFeatureVectorizer,
		"ZipMap":                 readZipMap,
		"Imputer":                readImputer,
		"LabelEncoder":           readLabelEncoder,
		"CategoryMapper":         readLabelEncoder,
		"OneHotEncoder":          readOneHotEncoder,
		"LinearRegressor":        readLinearRegressor,
		"LinearClassifier":       readLinearClassifier,
		"SVMRegressor":           readMachineRegressor,
		"SVMClassifier":          readMachineClassifier,
		"TreeEnsemble":           readTrees,
		"TreeEnsembleRegressor":  readTreeRegressor,
		"TreeEnsembleClassifier": readTreeClassifier,

		microsoftDomain + ".Tokenizer": alias("Tokenizer"),
		microsoftDomain + ".Gelu":      alias("Gelu"),
		// Operators of the table that files cannot ask for by name.
		"Votes":    unsupported,
		"Coupling": unsupported,
	}
}

func unsupported(*reader, *source) error { return errors.New("unsupported operator") }

// alias reads an operator of another domain as the equivalent one of [operators].
func alias(op string) rewrite {
	return func(r *reader, s *source) error {
		s.Op = op
		return r.emit(s.Node)
	}
}

// withInputs converts attributes to the inputs that later versions of the operator take instead.
func withInputs(names ...string) rewrite {
	return func(r *reader, s *source) error {
		for i, name := range names {
			if s.input(i+1) != "" {
				continue
			}
			var made string
			switch value := s.attributes[name].(type) {
			case int:
				made = r.constant(s, []float64{float64(value)})
			case float64:
				made = r.constant(s, []float64{value})
			case []int:
				made = r.whole(s, value)
			default:
				continue
			}
			for len(s.Inputs) <= i+1 {
				s.Inputs = append(s.Inputs, "")
			}
			s.Inputs[i+1] = made
		}
		return r.emit(s.Node)
	}
}

func readConstant(r *reader, s *source) error {
	var t *Tensor
	var kind element
	for _, name := range []string{
		"value", "value_float", "value_int", "value_string", "value_floats", "value_ints",
		"value_strings",
	} {
		switch v := s.attributes[name].(type) {
		case *Tensor:
			t = v
			kind, _ = s.attributes[name+" type"].(element)
		case float64:
			t = &Tensor{Values: []float64{v}}
		case int:
			t, kind = &Tensor{Values: []float64{float64(v)}}, element{Type: Whole}
		case string:
			t, kind = &Tensor{Texts: []string{v}}, element{Type: Text}
		case []float64:
			t = &Tensor{Shape: []int{len(v)}, Values: v}
		case []int:
			t, kind = &Tensor{Shape: []int{len(v)}, Values: converted[float64](v)}, element{Type: Whole}
		case []string:
			t, kind = &Tensor{Shape: []int{len(v)}, Texts: v}, element{Type: Text}
		}
	}
	if t == nil {
		return errors.New("its value has an unsupported type")
	}
	r.model.Constants[s.output(0)] = t
	r.types[s.output(0)] = kind
	return nil
}

// readGemm writes alpha*a*b + beta*c as MatMul and Add. With constant weights, the transposition
// and alpha go into them.
func readGemm(r *reader, s *source) error {
	var sides [2]string
	for i, flag := range []string{"transA", "transB"} {
		sides[i] = s.input(i)
		if s.Int(flag, 0) == 0 {
			continue
		}
		var err error
		if sides[i], err = r.op(s, "Transpose", nil, sides[i]); err != nil {
			return err
		}
	}
	scale := func(name string, factor float64) (string, error) {
		if factor == 1 || name == "" {
			return name, nil
		}
		return r.op(s, "Mul", nil, name, r.constant(s, []float64{factor}))
	}
	right, err := scale(sides[1], s.Float("alpha", 1))
	if err != nil {
		return err
	}
	made, err := r.op(s, "MatMul", nil, sides[0], right)
	if err != nil {
		return err
	}
	bias, err := scale(s.input(2), s.Float("beta", 1))
	if err != nil {
		return err
	}
	if bias != "" {
		if made, err = r.op(s, "Add", nil, made, bias); err != nil {
			return err
		}
	}
	return r.finish(s, made, s.output(0))
}

func readCast(r *reader, s *source) error {
	to, err := elementOf(int32(s.Int("to", 0)))
	if err != nil {
		return err
	}
	return r.cast(s, to)
}

func readCastLike(r *reader, s *source) error {
	to := r.types[s.input(1)]
	s.Inputs = s.Inputs[:min(1, len(s.Inputs))]
	return r.cast(s, to)
}

// cast leaves Cast only where it changes more than the width of a number.
func (r *reader) cast(s *source, to element) error {
	from := r.types[s.input(0)]
	s.Op = "Cast"
	s.attributes = map[string]any{"to": int(to.Type), "whole": int(truth(from.Type != Number))}
	if from.Type == to.Type || (to.Type == Number && from.Type != Text) ||
		(to.Type == Whole && from.Type == Truth) {
		s.Op = "Identity"
	}
	err := r.emit(s.Node)
	r.types[s.output(0)] = to
	return err
}

// readTruncating marks an operator whose result has no fraction if its input is an integer.
func readTruncating(r *reader, s *source) error {
	if r.types[s.input(0)].Type == Whole {
		s.attributes["whole"] = 1
	}
	return r.emit(s.Node)
}

// readReduction marks a reduction whose result is an integer or a truth value.
func readReduction(r *reader, s *source) error {
	if r.types[s.input(0)].Type != Number {
		s.attributes["whole"] = 1
	}
	return withInputs("axes")(r, s)
}

// readCompare sets the attribute "single" of a node that compares in float32.
func readCompare(r *reader, s *source) error {
	if r.types[s.input(0)].single() {
		s.attributes["single"] = 1
	}
	return r.emit(s.Node)
}

// readReshape opens the batch axis of a shape that an exporter wrote for a fixed batch size, or
// computed from the number of rows.
func readReshape(r *reader, s *source) error {
	if shape := s.Ints("shape"); shape != nil && len(s.Inputs) == 1 {
		s.Inputs = append(s.Inputs, r.whole(s, shape))
	}
	if len(s.Inputs) != 2 || r.model.Constants[s.Inputs[0]] != nil {
		return r.emit(s.Node)
	}
	if i, ok := r.model.maker[s.Inputs[1]]; ok {
		n := r.model.Nodes[i]
		open := slices.Clone(n.Ints("fixed"))
		grows := 0
		for k, each := range n.Ints("each") {
			if each > 0 {
				open[k] = -1
				grows++
			}
		}
		if grows == 1 && len(n.Inputs) == 0 && !slices.Contains(n.Ints("fixed"), -1) {
			s.Inputs[1] = r.whole(s, open)
		}
		return r.emit(s.Node)
	}
	target := r.model.Constants[s.Inputs[1]]
	if target == nil || len(target.Values) == 0 || target.Values[0] != float64(r.model.batch) ||
		slices.Contains(target.Values, 0) {
		return r.emit(s.Node)
	}
	batched := func(rows int) bool {
		t := r.trial(s.Inputs[0], rows)
		return t != nil && len(t.Shape) > 0 && t.Shape[0] == rows
	}
	if batched(2) && batched(3) {
		open := target.whole()
		open[0] = 0
		s.Inputs[1] = r.whole(s, open)
		delete(s.attributes, "allowzero")
	}
	return r.emit(s.Node)
}

const forTraining = "the model was exported in training mode: export it in inference mode " +
	"(torch: call model.eval() first)"

func readDropout(r *reader, s *source) error {
	training := r.model.Constants[s.input(2)]
	ratio := r.model.Constants[s.input(1)]
	isZero := func(t *Tensor) bool { return t != nil && slices.Equal(t.Values, []float64{0}) }
	if s.input(2) != "" && !isZero(training) && !isZero(ratio) {
		return errors.New(forTraining)
	}
	s.Op, s.Inputs = "Identity", s.Inputs[:min(1, len(s.Inputs))]
	s.Outputs = s.Outputs[:min(1, len(s.Outputs))]
	return r.emit(s.Node)
}

func readBatchNormalization(r *reader, s *source) error {
	if s.Int("training_mode", 0) != 0 || len(s.Outputs) > 1 {
		return errors.New(forTraining)
	}
	return r.emit(s.Node)
}

func readConstantOfShape(r *reader, s *source) error {
	kind, _ := s.attributes["value type"].(element)
	s.attributes["to"], s.attributes["wide"] = int(kind.Type), int(truth(kind.wide))
	return r.emit(s.Node)
}

// readSoftmax keeps the meaning that the axis had before version 13.
func readSoftmax(r *reader, s *source) error {
	if s.version < 13 {
		if _, given := s.attributes["axis"]; !given {
			s.attributes["axis"] = 1
		}
		s.attributes["flat"] = 1
	}
	return r.emit(s.Node)
}

// readNorm writes ReduceSumSquare and its like as ReduceSum with something before or after it.
func readNorm(r *reader, s *source) error {
	x := s.input(0)
	var err error
	switch s.Op {
	case "ReduceSumSquare", "ReduceL2":
		x, err = r.op(s, "Mul", nil, x, x)
	case "ReduceL1":
		x, err = r.op(s, "Abs", nil, x)
	}
	if err != nil {
		return err
	}
	inputs := []string{x}
	if s.input(1) != "" {
		inputs = append(inputs, s.input(1))
	} else if axes := s.Ints("axes"); axes != nil {
		inputs = append(inputs, r.whole(s, axes))
	}
	made, err := r.op(s, "ReduceSum", s.attributes, inputs...)
	if err != nil {
		return err
	}
	switch s.Op {
	case "ReduceL2":
		made, err = r.op(s, "Sqrt", nil, made)
	case "ReduceLogSum":
		made, err = r.op(s, "Log", nil, made)
	}
	if err != nil {
		return err
	}
	return r.finish(s, made, s.output(0))
}

// graphsMax is how deep functions and branches may be nested.
const graphsMax = 8

// readIf inlines the branch of a constant condition. Exporters leave such tests of shapes behind.
func readIf(r *reader, s *source) error {
	answer := r.model.Constants[s.input(0)]
	if answer == nil || len(answer.Values) != 1 {
		return errors.New("its condition depends on the input: export the model without branches " +
			"(torch: dynamo=True, or jit.trace instead of jit.script)")
	}
	name := "else_branch"
	if answer.Values[0] != 0 {
		name = "then_branch"
	}
	var graph *format.GraphProto
	for _, a := range s.proto.GetAttribute() {
		if a.GetName() == name {
			graph = a.GetG()
		}
	}
	if graph == nil || len(graph.GetOutput()) != len(s.Outputs) {
		return fmt.Errorf("it has no %s", name)
	}
	r.weights(graph)
	if err := r.inner(graph.GetNode(), s.depth); err != nil {
		return err
	}
	for i, v := range graph.GetOutput() {
		if err := r.copy(s, v.GetName(), s.Outputs[i]); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) inner(nodes []*format.NodeProto, depth int) error {
	if depth >= graphsMax {
		return fmt.Errorf("graphs are nested more than %d deep", graphsMax)
	}
	list, err := sorted(nodes, r.has)
	if err != nil {
		return err
	}
	for _, n := range list {
		r.inlined++
		if r.inlined > nodesMax {
			return fmt.Errorf("its functions and branches have more than %d nodes", nodesMax)
		}
		r.node(n, depth+1)
	}
	return nil
}

// function puts the nodes of a function of the file in the place of a call.
func (r *reader) function(
	f *format.FunctionProto, n *Node, call *format.NodeProto, depth int,
) error {
	prefix := n.Name + "/"
	names := map[string]string{"": ""}
	for i, name := range f.GetInput() {
		if i < len(n.Inputs) {
			names[name] = n.Inputs[i]
		} else {
			names[name] = ""
		}
	}
	for i, name := range f.GetOutput() {
		if _, passed := names[name]; !passed && i < len(n.Outputs) && n.Outputs[i] != "" {
			names[name] = n.Outputs[i]
		}
	}
	rename := func(list []string) []string {
		to := make([]string, len(list))
		for i, name := range list {
			if _, ok := names[name]; !ok {
				names[name] = prefix + name
			}
			to[i] = names[name]
		}
		return to
	}
	given := map[string]*format.AttributeProto{}
	for _, a := range slices.Concat(f.GetAttributeProto(), call.GetAttribute()) {
		given[a.GetName()] = a
	}
	nodes := make([]*format.NodeProto, len(f.GetNode()))
	for i, p := range f.GetNode() {
		name := prefix + p.GetName()
		nodes[i] = &format.NodeProto{
			OpType: p.OpType, Domain: p.Domain, Name: &name, Input: rename(p.GetInput()),
			Output: rename(p.GetOutput()), Attribute: bound(p.GetAttribute(), given),
		}
	}
	return r.inner(nodes, depth)
}

// bound replaces attributes that refer to those of the call.
func bound(
	list []*format.AttributeProto, given map[string]*format.AttributeProto,
) []*format.AttributeProto {
	var to []*format.AttributeProto
	for _, a := range list {
		if from := a.GetRefAttrName(); from != "" {
			value := given[from]
			if value == nil {
				continue
			}
			a = &format.AttributeProto{
				Name: a.Name, Type: value.Type, F: value.F, I: value.I, S: value.GetS(), T: value.GetT(),
				G: value.GetG(), Floats: value.GetFloats(), Ints: value.GetInts(), Strings: value.GetStrings(),
			}
		}
		to = append(to, a)
	}
	return to
}
