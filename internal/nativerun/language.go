package nativerun

import (
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// Graph returns the graph that a language Brain records. module is the digest of its module.
func Graph(b brain.Brain, module abi.Digest, m *abi.Manifest) (*graph.Graph, error) {
	run, err := hostcall.NewInfer(module, m, nil)
	if err != nil {
		return nil, err
	}
	if err := Run(run, b, brain.RunInfer); err != nil {
		return nil, err
	}
	return run.Graph()
}

var _ brain.LanguageHost = (*host)(nil)

func (h *host) Embed(table, ids int64) int64 { return h.call("embed", uint64(table), uint64(ids)) }

func (h *host) Norm(a int64, group, centred int32, epsilon float64) int64 {
	return h.call("norm", uint64(a), i32(group), i32(centred), math.Float64bits(epsilon))
}

func (h *host) Rotary(a, positions, frequencies int64) int64 {
	return h.call("rotary", uint64(a), uint64(positions), uint64(frequencies))
}

func (h *host) Attention(q, k, v int64, headSize, causal int32) int64 {
	return h.call("attention", uint64(q), uint64(k), uint64(v), i32(headSize), i32(causal))
}

func (h *host) Activation(a int64, kind int32) int64 {
	return h.call("activation", uint64(a), i32(kind))
}

func (h *host) Slice(a int64, from, count int32) int64 {
	return h.call("slice", uint64(a), i32(from), i32(count))
}

func (h *host) Pool(a int64, kind int32) int64 { return h.call("pool", uint64(a), i32(kind)) }
