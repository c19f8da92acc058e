// Package executor runs the graph of a language Brain and samples tokens from its logits.
//
// A [Model] binds a graph to its weights. A [State] holds one sequence of slots, passes each matrix
// product to a [Multiplier] and computes all other operations itself. A [Sampler] draws tokens.
//
// The author of the graph and the weights may collude with the node that computes the products and
// measures the time between them. Apart from the lookups of embed, no branch, address or
// variable-time instruction in this package therefore depends on a token, on whether a slot is
// live, or on a computed value. Results have the same bits on every machine. DESIGN.md has the
// rules that a change must keep.
package executor
