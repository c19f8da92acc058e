package guest

import (
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// termsMax is about the most terms of linear relations that the gas of decode pays for.
	termsMax = 1 << 20
	// growthMax is the factor by which intervals may exceed the decrypted values' before they count as
	// exploded.
	growthMax = 1 << 20
)

// enclose returns the ranges of the nodes in an error run. It follows linear relations if the gas
// surely suffices, or if intervals alone explode, as they do in a recursive filter. Such a filter
// forgets its old inputs, and so has few terms; a running sum has many, but exact intervals.
func enclose(
	f *formula.Formula, nodes []*formula.Node, leaf func(*formula.Node) []interval.Interval,
) formula.Results {
	var elements, decrypted int64
	for _, n := range nodes {
		elements += int64(n.Length)
		if n.Op == formula.Decrypt {
			decrypted += int64(n.Length)
		}
	}

	if elements*decrypted > termsMax {
		results := f.Evaluate(nodes, errorSteps, leaf)
		if !exploded(f, nodes, results) {
			return results
		}
	}
	return f.Enclose(nodes, errorSteps, leaf)
}

func exploded(f *formula.Formula, nodes []*formula.Node, results formula.Results) bool {
	widest := func(n *formula.Node) (width float64) {
		for _, values := range results[n.ID] {
			width = max(width, values.High-values.Low)
		}
		return width
	}

	var before, after float64
	for _, n := range nodes {
		if n.Op == formula.Decrypt {
			before = max(before, widest(n))
		}
	}
	for _, n := range f.Answers() {
		after = max(after, widest(n))
	}

	// Exact whole numbers have no width, and a width that is not a number has exploded too.
	return before > 0 && !(after <= growthMax*before)
}
