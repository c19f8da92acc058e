// Package onnx reads trained models in the ONNX format and evaluates them in float64.
//
// [Read] returns a [Model]: its nodes in topological order, and its constants. Equivalent forms are
// normalised: scikit-learn's classifiers and scalers become MatMul, Add and the like, all forms of
// trees become TreeEnsemble with a [Forest], and operators are converted to one recent version of
// the format. [Model.Run] evaluates any subgraph for a batch of rows, so a caller can try a model
// with polynomials in place of its activations, or recover the matrix of an affine subgraph.
//
// Files are untrusted input. Sizes are checked before anything is allocated, and the values and
// multiplications of each step are counted before it runs.
//
// The evaluator is unsuitable for large models: it computes in float64 on one core, without a graph
// compiler.
package onnx
