package onnx

import "math"

// operation evaluates a node. Inputs that were left out are nil.
type operation func(r *runner, n *Node, in []*Tensor) ([]*Tensor, error)

// result is the element type of an operator's first output.
type result int

const (
	asFirst  result = iota // the type of the first input
	asSecond               // that of the second
	numbers
	integers
	truths
	byNode // that of the node's attribute "to"
)

// operator describes an operator and its implementation.
type operator struct {
	kind        Kind
	least, most int // inputs that are needed, and that may be asked for
	gives       result
	texts       bool // takes texts too
	run         operation
}

// operators returns the operators to which [Read] normalises all files.
func operators() map[string]operator {
	return map[string]operator{
		"Identity":  {kind: Linear, least: 1, most: 1, texts: true, run: identity},
		"Reshape":   {kind: Linear, least: 2, most: 2, texts: true, run: reshape},
		"Flatten":   {kind: Linear, least: 1, most: 1, texts: true, run: flatten},
		"Squeeze":   {kind: Linear, least: 1, most: 2, texts: true, run: squeeze},
		"Unsqueeze": {kind: Linear, least: 2, most: 2, texts: true, run: unsqueeze},
		"Transpose": {kind: Linear, least: 1, most: 1, texts: true, run: transposed},
		"Concat":    {kind: Linear, least: 1, texts: true, run: concat},
		"Split":     {kind: Linear, least: 1, most: 2, texts: true, run: split},
		"Slice":     {kind: Linear, least: 3, most: 5, texts: true, run: slice},
		"Gather":    {kind: Linear, least: 2, most: 2, texts: true, run: gathered},
		"Expand":    {kind: Linear, least: 2, most: 2, texts: true, run: expanded},
		"Tile":      {kind: Linear, least: 2, most: 2, texts: true, run: tile},
		"Pad":       {kind: Linear, least: 2, most: 4, run: pad},

		"GatherElements":        {kind: Linear, least: 2, most: 2, texts: true, run: gatherElements},
		"ArrayFeatureExtractor": {kind: Linear, least: 2, most: 2, texts: true, run: features},

		"Add":    {kind: Linear, least: 2, most: 2, run: pairs(plus(1))},
		"Sub":    {kind: Linear, least: 2, most: 2, run: pairs(plus(-1))},
		"Sum":    {kind: Linear, least: 1, run: many(plus(1))},
		"Mean":   {kind: Linear, least: 1, run: mean},
		"Neg":    {kind: Linear, least: 1, most: 1, run: each(func(x float64) float64 { return -x })},
		"CumSum": {kind: Linear, least: 2, most: 2, run: cumSum},

		"ReduceSum":  {kind: Linear, least: 1, most: 2, run: reduction(sum)},
		"ReduceMean": {kind: Linear, least: 1, most: 2, run: reduction(average)},

		"AveragePool":        {kind: Linear, least: 1, most: 1, run: pool(false)},
		"GlobalAveragePool":  {kind: Linear, least: 1, most: 1, run: globalPool(average)},
		"BatchNormalization": {kind: Linear, least: 5, most: 5, run: batchNormalization},

		"Mul":    {kind: Product, least: 2, most: 2, run: pairs(times)},
		"Div":    {kind: Product, least: 2, most: 2, run: divide},
		"MatMul": {kind: Product, least: 2, most: 2, run: matMul},
		"Conv":   {kind: Product, least: 2, most: 3, run: conv},

		"Relu":            {kind: Curve, least: 1, most: 1, run: each(relu)},
		"LeakyRelu":       {kind: Curve, least: 1, most: 1, run: shaped(leakyRelu)},
		"ThresholdedRelu": {kind: Curve, least: 1, most: 1, run: shaped(thresholded)},
		"Elu":             {kind: Curve, least: 1, most: 1, run: shaped(elu)},
		"Selu":            {kind: Curve, least: 1, most: 1, run: shaped(selu)},
		"Celu":            {kind: Curve, least: 1, most: 1, run: shaped(celu)},
		"Gelu":            {kind: Curve, least: 1, most: 1, run: shaped(gelu)},
		"Swish":           {kind: Curve, least: 1, most: 1, run: shaped(swish)},
		"HardSigmoid":     {kind: Curve, least: 1, most: 1, run: shaped(hardSigmoid)},
		"HardSwish":       {kind: Curve, least: 1, most: 1, run: each(hardSwish)},
		"Shrink":          {kind: Curve, least: 1, most: 1, run: shaped(shrink)},
		"Sigmoid":         {kind: Curve, least: 1, most: 1, run: each(sigmoid)},
		"Softplus":        {kind: Curve, least: 1, most: 1, run: each(softplus)},
		"Softsign":        {kind: Curve, least: 1, most: 1, run: each(softsign)},
		"Mish":            {kind: Curve, least: 1, most: 1, run: each(mish)},
		"Tanh":            {kind: Curve, least: 1, most: 1, run: each(math.Tanh)},
		"Erf":             {kind: Curve, least: 1, most: 1, run: each(math.Erf)},
		"Exp":             {kind: Curve, least: 1, most: 1, run: each(math.Exp)},
		"Log":             {kind: Curve, least: 1, most: 1, run: each(math.Log)},
		"Sqrt":            {kind: Curve, least: 1, most: 1, run: each(math.Sqrt)},
		"Reciprocal":      {kind: Curve, least: 1, most: 1, run: each(reciprocal)},
		"Abs":             {kind: Curve, least: 1, most: 1, run: each(math.Abs)},
		"Sign":            {kind: Curve, least: 1, most: 1, run: each(sign)},
		"Floor":           {kind: Curve, least: 1, most: 1, run: each(math.Floor)},
		"Ceil":            {kind: Curve, least: 1, most: 1, run: each(math.Ceil)},
		"Round":           {kind: Curve, least: 1, most: 1, run: each(math.RoundToEven)},
		"Sin":             {kind: Curve, least: 1, most: 1, run: each(math.Sin)},
		"Cos":             {kind: Curve, least: 1, most: 1, run: each(math.Cos)},
		"Tan":             {kind: Curve, least: 1, most: 1, run: each(math.Tan)},
		"Sinh":            {kind: Curve, least: 1, most: 1, run: each(math.Sinh)},
		"Cosh":            {kind: Curve, least: 1, most: 1, run: each(math.Cosh)},
		"Asin":            {kind: Curve, least: 1, most: 1, run: each(math.Asin)},
		"Acos":            {kind: Curve, least: 1, most: 1, run: each(math.Acos)},
		"Atan":            {kind: Curve, least: 1, most: 1, run: each(math.Atan)},
		"Asinh":           {kind: Curve, least: 1, most: 1, run: each(math.Asinh)},
		"Acosh":           {kind: Curve, least: 1, most: 1, run: each(math.Acosh)},
		"Atanh":           {kind: Curve, least: 1, most: 1, run: each(math.Atanh)},
		"PRelu":           {kind: Curve, least: 2, most: 2, run: pairs(each2(slope))},
		"Pow":             {kind: Curve, least: 2, most: 2, run: raise},
		"Clip":            {kind: Curve, least: 1, most: 3, run: clip},
		"Mod":             {kind: Curve, least: 2, most: 2, run: remainder},
		"Cast":            {kind: Curve, least: 1, most: 1, gives: byNode, texts: true, run: cast},
		"Not":             {kind: Curve, least: 1, most: 1, gives: truths, run: each(not)},
		"IsInf":           {kind: Curve, least: 1, most: 1, gives: truths, run: shaped(isInf)},
		"IsNaN": {kind: Curve, least: 1, most: 1, gives: truths, run: each(func(x float64) float64 {
			return truth(math.IsNaN(x))
		})},

		"Max": {least: 1, run: many(each2(math.Max))},
		"Min": {least: 1, run: many(each2(math.Min))},

		"Less": {least: 2, most: 2, gives: truths, run: compare(
			func(a, b float64) bool { return a < b })},
		"LessOrEqual": {least: 2, most: 2, gives: truths, run: compare(
			func(a, b float64) bool { return a <= b })},
		"Greater": {least: 2, most: 2, gives: truths, run: compare(
			func(a, b float64) bool { return a > b })},
		"GreaterOrEqual": {least: 2, most: 2, gives: truths, run: compare(
			func(a, b float64) bool { return a >= b })},
		"Equal": {least: 2, most: 2, gives: truths, texts: true, run: compare(
			func(a, b float64) bool { return a == b })},
		"And": {least: 2, most: 2, gives: truths, run: pairs(each2(
			func(a, b float64) float64 { return truth(a != 0 && b != 0) }))},
		"Or": {least: 2, most: 2, gives: truths, run: pairs(each2(
			func(a, b float64) float64 { return truth(a != 0 || b != 0) }))},
		"Xor": {least: 2, most: 2, gives: truths, run: pairs(each2(
			func(a, b float64) float64 { return truth((a != 0) != (b != 0)) }))},
		"Where": {least: 3, most: 3, gives: asSecond, texts: true, run: where},

		"ReduceProd":      {least: 1, most: 2, run: reduction(product)},
		"ReduceMax":       {least: 1, most: 2, run: reduction(largest)},
		"ReduceMin":       {least: 1, most: 2, run: reduction(smallest)},
		"ReduceLogSumExp": {least: 1, most: 2, run: reduction(logSumExp)},
		"MaxPool":         {least: 1, most: 1, run: pool(true)},
		"GlobalMaxPool":   {least: 1, most: 1, run: globalPool(largest)},

		"Softmax":         {least: 1, most: 1, run: flat(lines(softmax))},
		"LogSoftmax":      {least: 1, most: 1, run: flat(lines(logSoftmax))},
		"Hardmax":         {least: 1, most: 1, run: flat(lines(hardmax))},
		"Normalizer":      {least: 1, most: 1, gives: numbers, run: lines(normalizer)},
		"LpNormalization": {least: 1, most: 1, run: lines(lpNormalization)},

		"LayerNormalization":    {least: 2, most: 3, run: layerNormalization},
		"InstanceNormalization": {least: 3, most: 3, run: instanceNormalization},

		"ArgMax": {least: 1, most: 1, gives: integers, run: argument(
			func(a, b float64) bool { return a > b })},
		"ArgMin": {least: 1, most: 1, gives: integers, run: argument(
			func(a, b float64) bool { return a < b })},
		"TopK": {least: 2, most: 2, run: topK},

		"Shape":           {least: 0, most: 1, gives: integers, texts: true, run: shapeOf},
		"Size":            {least: 1, most: 1, gives: integers, texts: true, run: sizeOf},
		"ConstantOfShape": {least: 1, most: 1, gives: byNode, run: filled},
		"Range":           {least: 3, most: 3, run: counted},

		"TreeEnsemble": {least: 1, most: 1, gives: numbers, run: forest},
		"Votes":        {least: 1, most: 1, gives: numbers, run: votes},
		"Coupling":     {least: 1, most: 1, gives: numbers, run: coupling},
		"Imputer":      {least: 1, most: 1, run: imputer},

		"OneHotEncoder": {least: 1, most: 1, gives: numbers, texts: true, run: oneHotEncoder},
		"LabelEncoder":  {least: 1, most: 1, gives: byNode, texts: true, run: labelEncoder},

		"StringNormalizer": {least: 1, most: 1, texts: true, run: stringNormalizer},
		"Tokenizer":        {least: 1, most: 1, texts: true, run: tokenizer},
		"TfIdfVectorizer":  {least: 1, most: 1, gives: numbers, texts: true, run: tfIdf},

		"RNN":  {least: 3, most: 7, run: recurrent(1)},
		"GRU":  {least: 3, most: 7, run: recurrent(3)},
		"LSTM": {least: 3, most: 8, run: recurrent(4)},
	}
}

// Kind returns how the node's outputs follow from its inputs.
func (n *Node) Kind() Kind { return n.does.kind }

func identity(_ *runner, _ *Node, in []*Tensor) ([]*Tensor, error) { return in[:1], nil }

// flat lets Softmax work as it did before version 13: over all axes from its axis on at once.
func flat(run operation) operation {
	return func(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
		if n.Int("flat", 0) == 0 {
			return run(r, n, in)
		}
		matrix, err := flatten(r, n, in)
		if err != nil {
			return nil, err
		}
		matrix, err = run(r, &Node{}, matrix)
		if err != nil {
			return nil, err
		}
		return []*Tensor{matrix[0].as(in[0].Shape...)}, nil
	}
}
