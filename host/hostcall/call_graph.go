package hostcall

import (
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// Graph returns the graph that the infer of a language Brain recorded.
func (r *Run) Graph() (*graph.Graph, error) {
	if err := r.Err(); err != nil {
		return nil, err
	}
	if r.infer.graph == nil {
		return nil, fmt.Errorf("%w: infer: only a language Brain records a graph", ErrGuest)
	}
	g, err := r.infer.graph.Finish()
	if err != nil {
		return nil, fmt.Errorf("%w: infer: %w", ErrGuest, err)
	}
	return g, nil
}

// withGraph adds the functions of language Brains to a table. Each function of infer then calls the
// implementation for the kind of Brain that is running.
func withGraph(table map[string]implementation) map[string]implementation {
	graphs := graphFunctions()
	for _, f := range abi.Functions() {
		forProgram, forGraph := table[f.Name], graphs[f.Name]
		if f.Phases != abi.PhaseInfer || forProgram == nil && forGraph == nil {
			continue
		}
		table[f.Name] = func(c call) int64 {
			switch language := c.infer.graph != nil; {
			case language && forGraph != nil:
				return forGraph(c)
			case language:
				return c.refuse(abi.ErrnoType, "a language Brain cannot use %s", f.Name)
			case forProgram != nil:
				return forProgram(c)
			default:
				return c.refuse(abi.ErrnoType, "%s needs an input with the packing tokens", f.Name)
			}
		}
	}
	return table
}

func graphFunctions() map[string]implementation {
	mul := func(c call) int64 { return c.node(c.infer.graph.Mul(c.id(0), c.id(1))) }
	return map[string]implementation{
		"input": graphInput, "constant": graphConstant, "model": graphModel, "output": graphOutput,
		"norm": graphNorm, "attention": graphAttention, "mul": mul, "mul_plain": mul,

		"add": func(c call) int64 { return c.node(c.infer.graph.Add(c.id(0), c.id(1))) },
		"matvec": func(c call) int64 {
			return c.node(c.infer.graph.MatVec(c.id(0), c.id(1), int(c.i32(2)), int(c.i32(3))))
		},
		"embed": func(c call) int64 { return c.node(c.infer.graph.Embed(c.id(0), c.id(1))) },
		"rotary": func(c call) int64 {
			return c.node(c.infer.graph.Rotary(c.id(0), c.id(1), c.id(2)))
		},
		"activation": func(c call) int64 {
			return c.node(c.infer.graph.Activation(c.id(0), abi.Activation(c.i32(1))))
		},
		"slice": func(c call) int64 {
			return c.node(c.infer.graph.Slice(c.id(0), int(c.i32(1)), int(c.i32(2))))
		},
		"pool": func(c call) int64 {
			return c.node(c.infer.graph.Pool(c.id(0), abi.Pooling(c.i32(1))))
		},
	}
}

// id returns the node of the handle in parameter i. For a malformed handle it returns an ID that no
// graph has.
func (c call) id(i int) graph.ID {
	h := abi.Handle(c.stack[i])
	if h != handleFor(fhe.NodeID(h.Index())) {
		return math.MaxUint32
	}
	return graph.ID(h.Index())
}

// node converts the result of a method of [graph.Builder] to a handle or a code.
func (c call) node(id graph.ID, err error) int64 {
	if err != nil {
		return c.refuse(errnoOf(err), "%v", err)
	}
	return int64(handleFor(fhe.NodeID(id)))
}

func graphInput(c call) int64 {
	name, errno := c.name()
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}
	return c.node(c.infer.graph.Input(name))
}

func graphConstant(c call) int64 {
	values, code := c.mantissas()
	if code < 0 {
		return code
	}
	return c.node(c.infer.graph.Constant(values, int(c.i32(2))))
}

func graphModel(c call) int64 {
	name, errno := c.name()
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}
	return c.node(c.infer.graph.Model(name, int(c.i32(2)), int(c.i32(3))))
}

func graphNorm(c call) int64 {
	if c.u32(2) > 1 {
		return c.refuse(abi.ErrnoRange, "centred must be 0 or 1")
	}
	epsilon := math.Float64frombits(c.stack[3])
	return c.node(c.infer.graph.Norm(c.id(0), int(c.i32(1)), c.u32(2) == 1, epsilon))
}

func graphAttention(c call) int64 {
	if c.u32(4) > 1 {
		return c.refuse(abi.ErrnoRange, "causal must be 0 or 1")
	}
	return c.node(c.infer.graph.Attention(c.id(0), c.id(1), c.id(2), int(c.i32(3)), c.u32(4) == 1))
}

func graphOutput(c call) int64 {
	name, errno := c.name()
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}
	return min(0, c.node(0, c.infer.graph.Output(name, c.id(2))))
}
