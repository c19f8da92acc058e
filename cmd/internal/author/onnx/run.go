package onnx

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// ErrLimit is wrapped by errors about a step that would take more memory or time than a model
// may.
var ErrLimit = errors.New("onnx: the model exceeds a resource limit")

// limits bounds the resources of one evaluation. Each is checked before the step that would pass
// it.
type limits struct {
	tensor int // numbers in one tensor
	alive  int // numbers that are needed at one time
	work   int // multiplications in all
}

// rankMax is the largest number of axes of a tensor.
const rankMax = 16

func runLimits() limits { return limits{tensor: 1 << 26, alive: 1 << 28, work: 1 << 40} }

// runner evaluates nodes, and accounts for their memory and work.
type runner struct {
	limits  limits
	rows    int
	alive   int
	peak    int // the largest value of alive
	work    int
	stopped func() error // reports cancellation; long loops call it
	stores  map[*float64]*store
	fresh   []*float64 // allocated by the node that runs now
}

// store is the memory of one tensor, and of those that are only another shape of it.
type store struct{ size, users int }

func newRunner(l limits, rows int) *runner {
	return &runner{
		limits: l, rows: rows, stores: map[*float64]*store{}, stopped: func() error { return nil },
	}
}

// next returns a runner without tensors that continues to count the work.
func (r *runner) next(rows int) *runner {
	after := newRunner(r.limits, rows)
	after.work, after.stopped = r.work, r.stopped
	return after
}

// variant names a tensor: either its precise value, or the one that the file's types give.
type variant struct {
	name    string
	rounded bool
}

// task is the evaluation of a node for one variant of its outputs.
type task struct {
	*Node
	rounded bool
}

func (t task) input(i int) variant { return variant{t.Inputs[i], t.rounded || t.decides()} }

func (t task) output(i int) variant { return variant{t.Outputs[i], t.rounded} }

// run evaluates one batch, and frees each tensor after its last use.
func (m *Model) run(
	r *runner, given map[string]*Tensor, want []string,
) (map[string]*Tensor, error) {
	tasks, err := m.plan(given, want)
	if err != nil {
		return nil, err
	}
	last := map[variant]int{}
	for at, t := range tasks {
		for i := range t.Inputs {
			last[t.input(i)] = at
		}
	}
	for _, name := range want {
		last[variant{name: name}] = len(tasks)
	}
	made := make(map[variant]*Tensor, len(tasks))
	find := func(v variant) *Tensor { return cmp.Or(given[v.name], made[v], m.Constants[v.name]) }
	for at, t := range tasks {
		outputs, err := m.perform(r, t, find)
		if err != nil {
			return nil, t.fail(err)
		}
		for i, name := range t.Outputs {
			if name != "" && last[t.output(i)] > at {
				made[t.output(i)] = outputs[i]
				r.hold(outputs[i])
			}
		}
		r.sweep()
		for i := range t.Inputs {
			if v := t.input(i); made[v] != nil && last[v] == at {
				r.drop(made[v])
				delete(made, v)
			}
		}
	}
	answer := make(map[string]*Tensor, len(want))
	for _, name := range want {
		answer[name] = find(variant{name: name})
	}
	return answer, nil
}

// perform evaluates a task. Tensors are rounded where they are used.
func (m *Model) perform(r *runner, t task, find func(variant) *Tensor) ([]*Tensor, error) {
	inputs := make([]*Tensor, max(len(t.Inputs), t.does.most))
	for i, name := range t.Inputs {
		inputs[i] = find(t.input(i))
		if t.input(i).rounded || t.ranks() {
			var err error
			if inputs[i], err = r.rounded(inputs[i], m.types[name]); err != nil {
				return nil, err
			}
		}
	}
	return r.step(t.Node, inputs)
}

// step runs one node on inputs that it may ask for by index up to its most.
func (r *runner) step(n *Node, inputs []*Tensor) ([]*Tensor, error) {
	if n.does.run == nil {
		return nil, errors.New("unsupported operator: nodes that depend on it cannot be evaluated")
	}
	if err := r.stopped(); err != nil {
		return nil, err
	}
	for i, t := range inputs {
		if t == nil && (i < n.does.least || n.does.most == 0) {
			return nil, fmt.Errorf("input %d is missing", i+1)
		}
	}
	if !n.does.texts {
		for i, t := range inputs {
			if t != nil && t.Texts != nil {
				return nil, fmt.Errorf("input %d contains strings, expected numbers", i+1)
			}
		}
	}
	outputs, err := n.does.run(r, n, inputs)
	if err != nil {
		return nil, err
	}
	for i, name := range n.Outputs {
		if name != "" && i >= len(outputs) {
			return nil, fmt.Errorf("its output %d is not supported", i+1)
		}
	}
	for _, t := range outputs {
		if t != nil && len(t.Shape) > rankMax {
			return nil, fmt.Errorf("%d axes exceed the limit of %d", len(t.Shape), rankMax)
		}
	}
	return outputs, nil
}

func (n *Node) fail(err error) error {
	return fmt.Errorf("onnx: %s: %w", n.title(), err)
}

// title names a node in messages: its operator in the file, then its name.
func (n *Node) title() string { return fmt.Sprintf("%s (%q)", n.From, n.Name) }

// plan returns the tasks that lead to the wanted tensors, in the order of the nodes.
func (m *Model) plan(given map[string]*Tensor, want []string) ([]task, error) {
	var open []variant
	for _, name := range want {
		if name == "" {
			return nil, errors.New("onnx: a requested tensor has an empty name")
		}
		open = append(open, variant{name: name})
	}
	needed := map[int]task{}
	for len(open) > 0 {
		v := open[len(open)-1]
		open = open[:len(open)-1]
		if v.name == "" || given[v.name] != nil || m.Constants[v.name] != nil {
			continue
		}
		i, ok := m.maker[v.name]
		if !ok {
			return nil, fmt.Errorf("onnx: required tensor %q was not provided", v.name)
		}
		t, order := task{m.Nodes[i], v.rounded}, 2*i+int(truth(v.rounded))
		if needed[order] != t {
			needed[order] = t
			for k := range t.Inputs {
				open = append(open, t.input(k))
			}
		}
	}
	tasks := make([]task, 0, len(needed))
	for _, order := range slices.Sorted(maps.Keys(needed)) {
		tasks = append(tasks, needed[order])
	}
	return tasks, nil
}

// tensor returns a new tensor of zeros, if the limits allow it.
func (r *runner) tensor(shape ...int) (*Tensor, error) {
	size, err := r.allow(shape)
	if err != nil {
		return nil, err
	}
	t := &Tensor{Shape: slices.Clone(shape), Values: make([]float64, size)}
	if size > 0 {
		key := &t.Values[0]
		r.stores[key] = &store{size: size}
		r.fresh = append(r.fresh, key)
		r.alive += size
	}
	return t, nil
}

// texts returns a new tensor of empty texts, if the limits allow it. Texts stay counted.
func (r *runner) texts(shape ...int) (*Tensor, error) {
	size, err := r.allow(shape)
	if err != nil {
		return nil, err
	}
	r.alive += size
	return &Tensor{Shape: slices.Clone(shape), Texts: make([]string, size)}, nil
}

// allow returns the size of a shape, or an error if it exceeds the limits.
func (r *runner) allow(shape []int) (int, error) {
	if len(shape) > rankMax {
		return 0, fmt.Errorf("%d axes exceed the limit of %d", len(shape), rankMax)
	}
	size := 1
	for _, n := range shape {
		if n < 0 {
			return 0, fmt.Errorf("invalid dimension %d", n)
		}
		if n > 0 && size > r.limits.tensor/n {
			return 0, fmt.Errorf("%w: a tensor of shape %v has more than %d elements",
				ErrLimit, shape, r.limits.tensor)
		}
		size *= n
	}
	if r.alive+size > r.limits.alive {
		return 0, fmt.Errorf("%w: more than %d elements in memory; use a smaller batch",
			ErrLimit, r.limits.alive)
	}
	r.peak = max(r.peak, r.alive+size)
	return size, nil
}

// spend counts the multiplications of a step: the product of the factors.
func (r *runner) spend(factors ...int) error {
	left := r.limits.work - r.work
	product := 1
	for _, n := range factors {
		if n <= 0 {
			return nil
		}
		if product > left/n {
			return fmt.Errorf("%w: more than %d multiplications", ErrLimit, r.limits.work)
		}
		product *= n
	}
	r.work += product
	return nil
}

func (r *runner) hold(t *Tensor) {
	if len(t.Values) == 0 {
		return
	}
	if s := r.stores[&t.Values[0]]; s != nil {
		s.users++
	}
}

func (r *runner) drop(t *Tensor) {
	if len(t.Values) == 0 {
		return
	}
	key := &t.Values[0]
	if s := r.stores[key]; s != nil {
		s.users--
		r.forget(key, s)
	}
}

// sweep releases the temporary tensors of the last node.
func (r *runner) sweep() {
	for _, key := range r.fresh {
		if s := r.stores[key]; s != nil {
			r.forget(key, s)
		}
	}
	r.fresh = r.fresh[:0]
}

func (r *runner) forget(key *float64, s *store) {
	if s.users <= 0 {
		r.alive -= s.size
		delete(r.stores, key)
	}
}
