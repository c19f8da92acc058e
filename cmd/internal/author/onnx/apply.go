package onnx

import "fmt"

// Apply evaluates the node alone, for a batch of one row. It takes a tensor for each of the node's
// inputs, and nil for one that is left out. The results must not be changed.
func (n *Node) Apply(inputs []*Tensor) ([]*Tensor, error) {
	padded := make([]*Tensor, max(len(inputs), len(n.Inputs), n.does.most, n.does.least))
	for i, t := range inputs {
		if t == nil {
			continue
		}
		if err := t.check(); err != nil {
			return nil, n.fail(fmt.Errorf("input %d: %w", i+1, err))
		}
		padded[i] = t
	}
	outputs, err := newRunner(runLimits(), 1).step(n, padded)
	if err != nil {
		return nil, n.fail(err)
	}
	return outputs, nil
}
