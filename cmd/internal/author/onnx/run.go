package onnx

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// ErrLimit is wrapped by errors about a step that would take more memory or time than a model
// may.
var ErrLimit = errors.New("onnx: the model exceeds a resource limit")

// limits bound what one evaluation may take. Each is checked before the step that would pass it.
type limits struct {
	tensor int // numbers in one tensor
	alive  int // numbers that are needed at one time
	work   int // multiplications in all
}

// rankMax is the largest number of axes of a tensor.
const rankMax = 16

func runLimits() limits { return limits{tensor: 1 << 26, alive: 1 << 28, work: 1 << 40} }

// runner evaluates nodes, and counts what they take.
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

func (m *Model) run(
	r *runner, given map[string]*Tensor, want []string,
) (map[string]*Tensor, error) {
	steps, err := m.plan(given, want)
	if err != nil {
		return nil, err
	}
	last := map[string]int{} // the step that needs a tensor last
	for at, i := range steps {
		for _, name := range m.Nodes[i].Inputs {
			last[name] = at
		}
	}
	for _, name := range want {
		last[name] = len(steps)
	}
	made := make(map[string]*Tensor, len(steps)+len(want))
	find := func(name string) *Tensor {
		if t := given[name]; t != nil {
			return t
		}
		if t := made[name]; t != nil {
			return t
		}
		return m.Constants[name]
	}
	for at, i := range steps {
		n := m.Nodes[i]
		inputs := make([]*Tensor, max(len(n.Inputs), n.does.most))
		for k, name := range n.Inputs {
			inputs[k] = find(name)
		}
		outputs, err := r.step(n, inputs)
		if err != nil {
			return nil, n.fail(err)
		}
		for k, name := range n.Outputs {
			if name != "" && k < len(outputs) {
				made[name] = outputs[k]
				r.hold(outputs[k])
			}
		}
		r.sweep()
		for _, name := range slices.Concat(n.Inputs, n.Outputs) {
			if t := made[name]; t != nil && last[name] <= at {
				r.drop(t)
				delete(made, name)
			}
		}
	}
	answer := make(map[string]*Tensor, len(want))
	for _, name := range want {
		answer[name] = find(name)
	}
	return answer, nil
}

// step runs one node on inputs that it may ask for by index up to its most.
func (r *runner) step(n *Node, inputs []*Tensor) ([]*Tensor, error) {
	if n.does.run == nil {
		return nil, errors.New("unsupported operator: nodes that depend on it cannot be evaluated")
	}
	if err := r.stopped(); err != nil {
		return nil, err
	}
	for i := range n.does.least {
		if inputs[i] == nil {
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
	for _, t := range outputs {
		if t != nil && len(t.Shape) > rankMax {
			return nil, fmt.Errorf("%d axes exceed the limit of %d", len(t.Shape), rankMax)
		}
	}
	return outputs, err
}

func (n *Node) fail(err error) error {
	return fmt.Errorf("onnx: %s: %w", n.title(), err)
}

// title names a node for people: its operator in the file, then its name.
func (n *Node) title() string { return fmt.Sprintf("%s (%q)", n.From, n.Name) }

// plan returns the indexes of the nodes to run, in order.
func (m *Model) plan(given map[string]*Tensor, want []string) ([]int, error) {
	needed := map[int]bool{}
	seen := map[string]bool{}
	if slices.Contains(want, "") {
		return nil, errors.New("onnx: a requested tensor has an empty name")
	}
	open := slices.Clone(want)
	for len(open) > 0 {
		name := open[len(open)-1]
		open = open[:len(open)-1]
		if name == "" || seen[name] || given[name] != nil || m.Constants[name] != nil {
			continue
		}
		seen[name] = true
		i, ok := m.maker[name]
		if !ok {
			return nil, fmt.Errorf("onnx: required tensor %q was not provided", name)
		}
		if !needed[i] {
			needed[i] = true
			open = append(open, m.Nodes[i].Inputs...)
		}
	}
	return slices.Sorted(maps.Keys(needed)), nil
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

// allow returns the size of a shape, or an error where that is more than may be.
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

// sweep forgets what a node allocated for itself alone.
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
