// Package onnx reads trained models in the ONNX format and evaluates them.
//
// [ReadFile] returns a [Model]: its nodes in topological order, and its constants. Equivalent forms
// are normalised: scikit-learn's classifiers and scalers become MatMul, Add and the like, all forms
// of trees become TreeEnsemble with a [Forest], and operators are converted to one recent version
// of the format. A node with an unsupported attribute is refused.
//
// [Model.RunContext] evaluates any subgraph, so a caller can sample an activation, or recover the
// matrix of an affine subgraph. It computes in float64. Values that select a branch are computed in
// the file's own types, so that the branch is the one that onnxruntime takes, unless it depends on
// the order of a sum.
//
// In two cases the evaluator follows ONNX's reference and scikit-learn instead of onnxruntime: the
// norm MAX of a Normalizer is the largest absolute value, and NaN matches a key NaN in every
// version of LabelEncoder.
//
// Files are untrusted input. Sizes are checked before anything is allocated, and the values and
// multiplications of each step are counted before it runs.
//
// The evaluator is unsuitable for large models: it computes on one core, without a graph compiler.
package onnx
