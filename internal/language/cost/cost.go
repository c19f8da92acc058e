// Package cost derives the memory and traffic that a language Brain needs from its graph. It reads
// no weights.
package cost

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// Summary is the size and cost of a language Brain.
type Summary struct {
	// Graph is the digest of the graph, and Nodes its number of operations.
	Graph abi.Digest `json:"graph"`
	Nodes int        `json:"nodes"`
	// Context is the number of slots, and Vocabulary the number of tokens.
	Context    int `json:"context"`
	Vocabulary int `json:"vocabulary"`
	// Matrices and Weights count the matrices that a node multiplies with, and their elements.
	Matrices int   `json:"matrices"`
	Weights  int64 `json:"weights"`
	// Products counts the round trips for one slot and one output, such as a generated token.
	Products int `json:"products"`
	// TokenBytes is the traffic of these products in both directions, including their masks.
	TokenBytes int64 `json:"token_bytes"`
	// ModelBytes is the size of the model, which a client reads once to enrol.
	ModelBytes int64 `json:"model_bytes"`
	// NodeBytes is a node's memory for the matrices and their hints.
	NodeBytes int64 `json:"node_memory_bytes"`
	// ClientBytes estimates a client's memory for tables, scales, keys and two batches of masks for
	// each product. Each slot in use adds SlotBytes of keys and values.
	ClientBytes int64 `json:"client_memory_bytes"`
	SlotBytes   int64 `json:"slot_memory_bytes"`
}

// Of returns the summary of a graph that was recorded with the manifest m.
func Of(m *abi.Manifest, g *graph.Graph) Summary {
	s := Summary{
		Graph: g.Digest(), Nodes: len(g.Nodes), Context: g.Context, Vocabulary: g.Vocabulary,
		Matrices: len(g.Matrices), ModelBytes: m.Model.Size(), SlotBytes: g.CacheBytes(),
	}
	for _, tensor := range executor.Needs(g) {
		s.ClientBytes += m.Model.Tensors[tensor].Bytes()
	}
	for _, matrix := range g.Matrices {
		shape := mask.Shape{Rows: matrix.Rows, Cols: matrix.Cols}
		uses, rows := matrix.PerSlot+matrix.PerOutput, int64(matrix.Rows)
		request, result, hint := shape.PrepareBytes()
		vector, product := shape.MultiplyBytes(1)

		s.Weights += rows * int64(matrix.Cols)
		s.Products += uses
		s.TokenBytes += int64(uses) * int64((request+result+hint)/mask.Batch+vector+product)
		s.NodeBytes += shape.NodeBytes()
		// A row takes four bytes for its scale, and four in the product of each mask.
		s.ClientBytes += int64(shape.KeyBytes()) + 4*rows*int64(1+2*mask.Batch*uses)
	}
	return s
}
