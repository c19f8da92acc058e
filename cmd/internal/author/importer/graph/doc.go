// Package graph answers the questions about an ONNX graph that need no rows. It evaluates nothing.
// Of the importer's packages it may use num, show and spec.
//
// The files, in reading order:
//
//   - nodes.go finds the nodes that a tensor depends on, and recognises kinds of operators;
//   - answer.go finds the label and the numbers among the outputs;
//   - analyse.go classifies the operators before the scores: affine, curve, product or unsupported;
//   - unsupported.go says why an operator cannot be computed, and how to replace it.
package graph
