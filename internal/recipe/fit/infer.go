package fit

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// errUnknown is that of a line which names what an earlier mistake kept from being made. It is not
// told.
var errUnknown = errors.New("defined by an invalid line")

// recording makes a Program of the lines of infer.
type recording struct {
	*checker
	builder *fhe.Builder
	// nodes has what lines have made; unknown nodes come from a line that is wrong.
	nodes map[string]fhe.NodeID
	made  map[string]bool
}

const unknown fhe.NodeID = -1

func (c *checker) infer(lines []recipe.Line) *fhe.Program {
	params, err := fhe.ParamsByName(c.manifest.Params)
	if err != nil {
		c.cause = err
		c.wrongf(nil, "params of the manifest: %v", err)
		return nil
	}
	r := &recording{
		checker: c, builder: fhe.NewBuilder(params), nodes: make(map[string]fhe.NodeID),
		made: make(map[string]bool),
	}
	for _, line := range lines {
		result, node, err := r.record(line)
		if err != nil && !errors.Is(err, errUnknown) {
			if c.cause == nil {
				c.cause = err
			}
			c.wrongf(line, "%v", err)
		}
		if err != nil {
			node = unknown
		}
		if _, twice := r.nodes[result]; twice {
			c.wrongf(line, "an earlier line already defines %q", result)
		}
		if result != "" {
			r.nodes[result] = node
		}
	}
	for _, o := range c.manifest.Outputs {
		if !r.made[o.Name] {
			c.wrongf(nil, "outputs of the manifest: infer lacks the line: %s output A", o.Name)
		}
	}
	if len(c.reasons) > 0 {
		return nil
	}
	p, err := r.builder.Finish()
	if err != nil {
		c.wrongf(nil, "%v", err)
	}
	return p
}

// record adds the node of a line and returns the name of its result, empty for an output.
func (r *recording) record(line recipe.Line) (result string, node fhe.NodeID, err error) {
	switch l := line.(type) {
	case *recipe.Input:
		node, err = r.input(l)
		return l.Result, node, err
	case *recipe.Matrix:
		node, err = r.matrix(l)
		return l.Result, node, err
	case *recipe.Weighted:
		node, err = r.weighted(l)
		return l.Result, node, err
	case *recipe.Curves:
		node, err = r.curves(l)
		return l.Result, node, err
	case *recipe.Pair:
		do := r.builder.Add
		if l.Do == recipe.Times {
			do = r.builder.Mul
		}
		a, errA := r.node(l.A)
		b, errB := r.node(l.B)
		if err = errors.Join(errA, errB); err == nil {
			node, err = do(a, b)
		}
		return l.Result, node, err
	case *recipe.Rotate:
		a, err := r.node(l.A)
		if err == nil {
			node, err = r.builder.Rotate(a, l.By)
		}
		return l.Result, node, err
	case *recipe.Bound:
		if node, err = r.node(l.A); err == nil {
			node, err = r.builder.Bound(node, l.Limit)
		}
		return l.Result, node, err
	case *recipe.Diagonals:
		node, err = r.diagonals(l)
		return l.Result, node, err
	case *recipe.Forest:
		node, err = r.forest(l)
		return l.Result, node, err
	case *recipe.Output:
		return "", 0, r.output(l)
	default:
		return "", 0, fmt.Errorf("%T is not valid in infer", line)
	}
}

func (r *recording) node(name string) (fhe.NodeID, error) {
	id, ok := r.nodes[name]
	switch {
	case !ok:
		return 0, fmt.Errorf("no earlier line defines %.80q", name)
	case id == unknown:
		return 0, errUnknown
	}
	return id, nil
}

func (r *recording) input(l *recipe.Input) (fhe.NodeID, error) {
	for _, in := range r.manifest.Inputs {
		if in.Name == l.Vector {
			return r.builder.Input(in)
		}
	}
	return 0, fmt.Errorf("the manifest has no input %.80q", l.Vector)
}

// weights names count numbers of the model.
func (r *recording) weights(w recipe.Weights, count int) (fhe.NodeID, error) {
	t, ok := r.manifest.Tensor(w.Tensor)
	if !ok {
		return 0, fmt.Errorf("the model has no tensor %.80q", w.Tensor)
	}
	if have := t.Count(); count < 1 || w.Offset < 0 || w.Offset > have || count > have-w.Offset {
		return 0, fmt.Errorf("tensor %s has %d elements, so %d at offset %d are out of range",
			w.Tensor, have, count,
			w.Offset)
	}
	digest := r.manifest.Model.Digest
	if digest.IsZero() { // the build fills it in
		digest = abi.SumDigest(nil)
	}
	return r.builder.Model(fhe.ModelRange{
		Digest: digest, Type: t.Type, Offset: t.Offset + int64(w.Offset)*int64(t.Type.Size()),
		Count: count, Frac: t.Frac,
	})
}

func (r *recording) matrix(l *recipe.Matrix) (fhe.NodeID, error) {
	if l.Rows < 1 || l.Columns < 1 || l.Rows > abi.VectorLengthMax/l.Columns {
		return 0, fmt.Errorf("a matrix must have 1 to %d elements", abi.VectorLengthMax)
	}
	m, err := r.weights(l.Weights, l.Rows*l.Columns)
	if err != nil {
		return 0, err
	}
	a, err := r.node(l.A)
	switch {
	case err != nil:
		return 0, err
	case l.Batch == 0:
		return r.builder.MatVec(m, a, l.Rows, l.Columns)
	default:
		return r.builder.MatMul(m, a, l.Rows, l.Columns, l.Batch)
	}
}

func (r *recording) weighted(l *recipe.Weighted) (fhe.NodeID, error) {
	w, err := r.weights(l.Weights, l.Count)
	if err != nil {
		return 0, err
	}
	a, err := r.node(l.A)
	if err != nil {
		return 0, err
	}
	switch l.Do {
	case recipe.Dot:
		return r.builder.Dot(a, w)
	case recipe.Plus:
		return r.builder.Add(a, w)
	case recipe.Scale:
		return r.builder.MulPlain(a, w)
	default:
		return r.builder.Chebyshev(a, w, -1, 1, 0)
	}
}

func (r *recording) forest(l *recipe.Forest) (fhe.NodeID, error) {
	table, err := r.weights(l.Weights, l.Count)
	if err != nil {
		return 0, err
	}
	x, err := r.node(l.A)
	if err != nil {
		return 0, err
	}
	return r.builder.Forest(x, table, l.Shape, l.Score)
}

func (r *recording) output(l *recipe.Output) error {
	a, err := r.node(l.A)
	i := slices.IndexFunc(r.manifest.Outputs, func(o abi.Output) bool { return o.Name == l.Output })
	if i < 0 {
		return fmt.Errorf("the manifest has no output %.80q", l.Output)
	}
	r.made[l.Output] = true
	if err != nil {
		return err
	}
	t, err := r.builder.Type(a)
	if err != nil {
		return err
	}
	if want := r.manifest.Outputs[i].Length; t.Length != want {
		return fmt.Errorf("the output has length %d in the manifest, but %s has %d", want, l.A,
			t.Length)
	}
	return r.builder.Output(l.Output, a)
}
