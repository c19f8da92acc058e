package convert

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/cost"
)

// Costs are the resources that a Brain needs when a node multiplies for a client.
type Costs struct {
	// Weights is the number of weights that a token is multiplied with.
	Weights int64 `json:"weights"`
	// Products is the number of matrix products for a token. Each is a round trip.
	Products int `json:"products"`
	// NodeBytes is the memory of the matrices and their hints on a node.
	NodeBytes int64 `json:"node_bytes"`
	// CacheBytes is the client's memory for each token of the context.
	CacheBytes int64 `json:"cache_bytes_per_token"`
	// TrafficBytes is the traffic for a token in both directions, with its share of the preparation.
	TrafficBytes int64 `json:"traffic_bytes_per_token"`
}

// measure records the module's graph as a node will, and returns its costs.
func measure(ctx context.Context, module []byte) (c Costs, err error) {
	// For a single short run, the interpreter is faster than the compiler.
	sandbox, err := runtime.New(ctx, runtime.Config{Interpreter: true, PoolBytesMax: -1})
	if err != nil {
		return c, fmt.Errorf("open sandbox: %w", err)
	}
	defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()
	loaded, err := sandbox.Load(ctx, module)
	if err != nil {
		return c, fmt.Errorf("load the module: %w", err)
	}
	g, err := loaded.RunGraph(ctx)
	if err != nil {
		return c, fmt.Errorf("record the model's graph: %w", err)
	}
	sum := cost.Of(loaded.Manifest(), g)
	return Costs{
		Weights: sum.Weights, Products: sum.Products, NodeBytes: sum.NodeBytes,
		CacheBytes: sum.SlotBytes, TrafficBytes: sum.TokenBytes,
	}, nil
}
