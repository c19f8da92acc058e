package fhe

import "math"

// twinWeightsMax bounds the weights that a [Twin] keeps.
const twinWeightsMax = 1 << 24

// A Twin evaluates one Program in clear for many requests. It converts the matrices once, and skips
// their zero weights. It never skips a zero input, so its time does not depend on the request. It
// is safe for concurrent use.
type Twin struct {
	prog  *Program
	model Model
	// matrices has the converted constants by their nodes.
	matrices map[NodeID]*clearMatrix
	// forests has the decoded trees by their forest nodes.
	forests map[NodeID]*clearForest
}

// NewTwin returns the Twin of a Program. Its errors are those of [Model.Values].
func NewTwin(prog *Program, model Model) (*Twin, error) {
	w, kept := &Twin{prog: prog, model: model, matrices: make(map[NodeID]*clearMatrix)}, 0
	w.forests = make(map[NodeID]*clearForest)
	for id, n := range prog.Nodes {
		if n.Op == NodeForest && kept <= twinWeightsMax {
			f, err := newClearForest(prog, model, n)
			if err != nil {
				return nil, err
			}
			w.forests[NodeID(id)], kept = f, kept+prog.Nodes[n.B].Type.Length
		}
		if n.Op != NodeMatVec || w.matrices[n.A] != nil || kept > twinWeightsMax {
			continue
		}
		mantissas, frac, err := model.ConstantValues(prog.Nodes[n.A])
		if err != nil {
			return nil, err
		}
		m := new(clearMatrix)
		for i, v := range mantissas {
			if v != 0 {
				m.at, m.weights = append(m.at, int32(i)), append(m.weights, math.Ldexp(float64(v), -frac))
			}
		}
		w.matrices[n.A], kept = m, kept+len(m.at)
	}
	return w, nil
}

// clearMatrix has the nonzero weights of a matrix, and their indices in row-major order.
type clearMatrix struct {
	at      []int32
	weights []float64
}

func (m *clearMatrix) times(x []float64, rows int) []float64 {
	out, k := make([]float64, rows), 0
	for row := range out {
		total, first := 0.0, row*len(x)
		for ; k < len(m.at) && int(m.at[k]) < first+len(x); k++ {
			total += m.weights[k] * x[int(m.at[k])-first]
		}
		out[row] = total
	}
	return out
}
