package cost_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/cost"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// smolLM returns the matrices and the embedding of SmolLM2-135M, with uses of each layer.
func smolLM(uses int) (*abi.Manifest, *graph.Graph) {
	m := &abi.Manifest{Model: &abi.Model{Tensors: []abi.Tensor{
		{Name: "embedding", Type: abi.Rows8, Shape: []int{49152, 576}},
	}}}
	g := &graph.Graph{
		Nodes:    []graph.Node{{Op: graph.OpEmbed}},
		Matrices: []graph.Matrix{{Rows: 49152, Cols: 576, PerOutput: 1}},
	}
	for range 30 {
		for _, shape := range [][2]int{{960, 576}, {576, 576}, {3072, 576}, {576, 1536}} {
			g.Matrices = append(g.Matrices, graph.Matrix{Rows: shape[0], Cols: shape[1], PerSlot: uses})
		}
	}
	return m, g
}

// TestOf compares a summary with the measured traffic and memory of a real model.
func TestOf(t *testing.T) {
	s := cost.Of(smolLM(1))
	// The model has 134,515,008 parameters, including 61 norms of 576.
	if s.Weights != 134_515_008-61*576 || s.Matrices != 121 || s.Products != 121 {
		t.Errorf("%d weights, %d matrices and %d products", s.Weights, s.Matrices, s.Products)
	}
	if s.TokenBytes/100_000 != 93 || s.NodeBytes < 300e6 || s.NodeBytes > 360e6 {
		t.Errorf("%d bytes per token and %d on a node, want 9.3 MB and about 330 MB", s.TokenBytes,
			s.NodeBytes)
	}
	// The table takes 28 MB, the keys up to 17 MB and the masks 105 MB.
	if s.ClientBytes < 135e6 || s.ClientBytes > 155e6 {
		t.Errorf("%d bytes on a client, want about 150 MB", s.ClientBytes)
	}
	shared := cost.Of(smolLM(2))
	if shared.Products != 241 || shared.TokenBytes < s.TokenBytes*3/2 || shared.Weights != s.Weights ||
		shared.NodeBytes != s.NodeBytes {
		t.Errorf("with shared layers: %+v", shared)
	}
}
