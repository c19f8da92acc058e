// Package onnx reads trained models in the ONNX format and evaluates them in float64.
//
// [Read] returns a [Model]: its nodes in an order in which they can be run, and its constants.
// The many ways to write one thing are brought to one: classifiers and scalers of scikit-learn
// become MatMul, Add and the like, all forms of trees become TreeEnsemble with a [Forest], and
// operators take the form of one recent version of the format. [Model.Run] evaluates any part of
// the graph for a batch of rows, so a caller can try a model with polynomials in place of its
// activations, or find the matrix of a stretch that is affine.
//
// Files are hostile input. Sizes are bounded before anything is allocated, and the numbers and
// multiplications of each step are counted before the step.
//
// It is not a runtime for large models: everything is float64 on one core, without a graph
// compiler.
package onnx
