package onnx

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// ErrFile is wrapped by every error about a file that cannot be read.
var ErrFile = errors.New("onnx: the model cannot be read")

// Domains of operators. The empty one is that of ONNX itself.
const (
	classicDomain   = "ai.onnx.ml"
	microsoftDomain = "com.microsoft"
)

// reader builds a model. It collects errors, so that all are reported at once.
type reader struct {
	model      *Model
	table      map[string]operator
	rewrites   map[string]rewrite
	attributes map[string]string // see knownAttributes
	versions   map[string]int    // of the operators of each domain
	functions  map[string]*format.FunctionProto
	types      map[string]element
	labels     map[string][]string
	still      map[string]bool // depends on the number of rows, not on their content
	lost       map[string]bool // follows from a node that could not be read
	problems   []string
	warnings   warnings
	unknown    []*Node
	made       map[string]int // how many tensors a node got that the file does not have
	budget     *runner        // for constant folding and trials
	external   external
	trials     map[int]map[string]*Tensor
	inlined    int // nodes that came from functions and branches
}

// ReadFile reads an ONNX file and the data files that it names, which must be in or below its
// directory. It is otherwise like [Read].
func ReadFile(ctx context.Context, path string) (*Model, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > fileMax {
		return nil, fmt.Errorf("%w: %s is not a regular file of at most %d MB",
			ErrFile, path, fileMax>>20)
	}
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	budget := newRunner(readLimits(), 1)
	budget.stopped = ctx.Err
	m, err := read(file, filepath.Dir(path), budget)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return m, err
}

// Read reads a model that has no data files. Limits are checked before anything is allocated. The
// error lists every unsupported operator with its node. If nothing else is wrong, the model is
// returned with that error: its graph can be shown, but not run.
func Read(file []byte) (*Model, error) { return read(file, "", newRunner(readLimits(), 1)) }

func readLimits() limits { return limits{tensor: 1 << 26, alive: 1 << 28, work: 1 << 32} }

func read(file []byte, dir string, budget *runner) (*Model, error) {
	ignored, err := weigh(file)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFile, err)
	}
	var p format.ModelProto
	options := proto.UnmarshalOptions{DiscardUnknown: true, RecursionLimit: 2 * depthMax}
	if err := options.Unmarshal(file, &p); err != nil {
		return nil, fmt.Errorf("%w: not an ONNX file: %w", ErrFile, err)
	}
	if len(p.GetGraph().GetNode()) == 0 {
		return nil, fmt.Errorf("%w: it has no graph; is it an ONNX file?", ErrFile)
	}
	r := &reader{
		model: &Model{
			Constants: map[string]*Tensor{}, Producer: p.GetProducerName(), maker: map[string]int{},
		},
		table:      operators(),
		rewrites:   rewrites(),
		attributes: knownAttributes(),
		versions:   map[string]int{},
		functions:  map[string]*format.FunctionProto{},
		types:      map[string]element{},
		labels:     map[string][]string{},
		still:      map[string]bool{},
		lost:       map[string]bool{},
		made:       map[string]int{},
		trials:     map[int]map[string]*Tensor{},
		budget:     budget,
		warnings:   ignored,
		external:   external{dir: dir, left: fileMax - len(file)},
	}
	r.model.types = r.types
	for _, set := range p.GetOpsetImport() {
		r.versions[domainOf(set.GetDomain())] = int(set.GetVersion())
	}
	for _, f := range p.GetFunctions() {
		name := domainOf(f.GetDomain()) + "." + f.GetName()
		if r.functions[name] != nil {
			r.problem("the function %.80q is overloaded: inline the model's functions (onnx.inliner)", name)
		}
		r.functions[name] = f
	}
	r.graph(p.GetGraph())
	if len(r.problems) > 0 {
		if slices.Contains(r.warnings, severalModels) {
			r.problems = slices.Insert(r.problems, 0, severalModels)
		}
		err := fmt.Errorf("%w:\n- %s", ErrFile, strings.Join(r.problems, "\n- "))
		if len(r.model.Unknown) > 0 {
			return r.model, err
		}
		return nil, err
	}
	r.noteUnused(p.GetGraph())
	r.model.Warnings = r.warnings
	return r.model, nil
}

func domainOf(name string) string {
	if name == "ai.onnx" {
		return ""
	}
	return name
}

func (r *reader) problem(text string, arguments ...any) {
	text = fmt.Sprintf(text, arguments...)
	if len(r.problems) < 100 && !slices.Contains(r.problems, text) {
		r.problems = append(r.problems, text)
	}
}

func (r *reader) graph(g *format.GraphProto) {
	r.weights(g)
	for _, v := range g.GetInput() {
		if len(r.problems) == 0 && r.model.Constants[v.GetName()] == nil {
			r.input(v)
		}
	}
	if len(r.problems) > 0 {
		return // every node that uses the missing tensors would be reported too
	}
	nodes, err := sorted(g.GetNode(), r.has)
	if err != nil {
		r.problem("%v", err)
		return
	}
	for _, n := range nodes {
		r.node(n, 0)
	}
	for _, v := range g.GetOutput() {
		r.output(v)
	}
	r.widen()
	r.checkUnknown()
	if len(r.problems) == 0 && r.model.batch > 0 {
		r.openBatch()
	}
}

// has reports whether a tensor is there already.
func (r *reader) has(name string) bool {
	_, ok := r.types[name]
	return ok || name == ""
}

func (r *reader) weights(g *format.GraphProto) {
	if len(g.GetSparseInitializer()) > 0 {
		r.problem("weights are stored as sparse tensors: export them as dense tensors")
	}
	for _, p := range g.GetInitializer() {
		t, kind, err := r.decode(p)
		if errors.As(err, new(dataFileError)) {
			r.problem("%v", err)
			continue
		}
		if err != nil {
			r.problem("the weights %.80q: %v", p.GetName(), err)
			continue
		}
		if r.model.Constants[p.GetName()] != nil {
			r.warnings.addf("the ONNX file has the weights %.80q twice, and only the last count: export the "+
				"model again", p.GetName())
		}
		r.model.Constants[p.GetName()] = t
		r.types[p.GetName()] = kind
	}
}

func (r *reader) input(v *format.ValueInfoProto) {
	kind, value, batch, err := describe(v)
	if err != nil {
		r.problem("the input %.80q: %v", v.GetName(), err)
		return
	}
	if batch > 0 && r.model.batch > 0 && batch != r.model.batch {
		r.problem("the input %.80q has a fixed batch size of %d, and another input one of %d: export "+
			"the model with the batch as the first axis of every input", v.GetName(), batch, r.model.batch)
	}
	r.model.batch = max(r.model.batch, batch)
	r.model.Inputs = append(r.model.Inputs, value)
	r.types[v.GetName()] = kind
}

func (r *reader) output(v *format.ValueInfoProto) {
	name := v.GetName()
	if name == "" {
		r.problem("an output has no name")
		return
	}
	if !r.has(name) {
		r.problem("no node produces the output %.80q", name)
		return
	}
	_, value, _, err := describe(v)
	if err != nil { // such as ZipMap's, which is a tensor here
		value = Value{Name: name, Shape: []int{-1}}
	}
	value.Type = r.types[name].Type
	value.Labels = r.labels[name]
	if len(value.Labels) > 0 {
		value.Shape = []int{len(value.Labels)}
	}
	r.model.Outputs = append(r.model.Outputs, value)
}

// describe returns an input or output without its batch, and the batch apart: 0 if it is open.
func describe(v *format.ValueInfoProto) (element, Value, int, error) {
	t := v.GetType().GetTensorType()
	if t == nil {
		return element{}, Value{}, 0, errors.New("it is not a tensor")
	}
	kind, err := elementOf(t.GetElemType())
	if err != nil {
		return kind, Value{}, 0, err
	}
	value := Value{Name: v.GetName(), Type: kind.Type}
	if t.GetShape() == nil {
		value.Shape = []int{-1}
		return kind, value, 0, nil
	}
	if len(t.GetShape().GetDim()) > rankMax {
		return kind, value, 0, fmt.Errorf("it has %d axes", len(t.GetShape().GetDim()))
	}
	batch := 0
	for i, d := range t.GetShape().GetDim() {
		size := int(d.GetDimValue())
		if size <= 0 || size > 1<<26 {
			size = -1
		}
		switch {
		case i > 0:
			value.Shape = append(value.Shape, size)
		case size > 0:
			batch = size
		}
	}
	return kind, value, batch, nil
}

// sorted returns the nodes in topological order.
func sorted(nodes []*format.NodeProto, has func(string) bool) ([]*format.NodeProto, error) {
	waits := make([]int, len(nodes))
	waiting := map[string][]int{}
	made := map[string]bool{}
	for _, n := range nodes {
		for _, name := range n.GetOutput() {
			if name != "" && (made[name] || has(name)) {
				return nil, fmt.Errorf("tensor %.80q is produced twice", name)
			}
			made[name] = true
		}
	}
	order := make([]int, 0, len(nodes))
	for i, n := range nodes {
		for _, name := range n.GetInput() {
			if made[name] && name != "" {
				waits[i]++
				waiting[name] = append(waiting[name], i)
			}
		}
		if waits[i] == 0 {
			order = append(order, i)
		}
	}
	for at := 0; at < len(order); at++ {
		for _, name := range nodes[order[at]].GetOutput() {
			for _, i := range waiting[name] {
				waits[i]--
				if waits[i] == 0 {
					order = append(order, i)
				}
			}
		}
	}
	if len(order) < len(nodes) {
		return nil, errors.New("the graph has a cycle")
	}
	list := make([]*format.NodeProto, len(nodes))
	for at, i := range inOrder(nodes, order, has) {
		list[at] = nodes[i]
	}
	return list, nil
}

// inOrder keeps the file's order if it is topological, so that messages follow the file.
func inOrder(nodes []*format.NodeProto, order []int, has func(string) bool) []int {
	made := map[string]bool{}
	for _, n := range nodes {
		for _, name := range n.GetInput() {
			if !made[name] && !has(name) {
				return order
			}
		}
		for _, name := range n.GetOutput() {
			made[name] = true
		}
	}
	slices.Sort(order)
	return order
}

// checkUnknown lists the operators that are not known, unless all of them stand behind the last
// weights: then the model can be used up to there.
func (r *reader) checkUnknown() {
	if len(r.unknown) == 0 || len(r.problems) > 0 {
		return
	}
	behind := map[string]bool{}
	for _, n := range r.unknown {
		for _, name := range n.Outputs {
			behind[name] = true
		}
	}
	weighs, early := false, false
	for _, n := range r.model.Nodes {
		after := slices.ContainsFunc(n.Inputs, func(name string) bool { return behind[name] })
		if after {
			for _, name := range n.Outputs {
				behind[name] = true
			}
		}
		if r.weighted(n) {
			weighs, early = weighs || !after, early || after
		}
	}
	r.model.Unknown = r.unknown
	if weighs && !early {
		return
	}
	for _, n := range r.unknown {
		r.problem("%s: unsupported operator", n.title())
	}
}

// weighted reports whether a node multiplies by weights that were trained.
func (r *reader) weighted(n *Node) bool {
	switch n.Op {
	case "TreeEnsemble", "RNN", "GRU", "LSTM":
		return true
	case "MatMul", "Conv":
		return slices.ContainsFunc(n.Inputs, func(name string) bool {
			return r.model.Constants[name] != nil
		})
	default:
		return false
	}
}
