// Package importer converts trained ONNX models into Brains. It implements `cerberus brain import`.
//
// [Import] reads an ONNX file and a table of sample rows, splits the model into the parts that the
// client computes in plaintext and the part that the node computes on ciphertexts, and writes the
// result as a recipe for the prebuilt guest. It trains nothing, and knows a model's operators only
// by the kinds that package onnx assigns to them.
//
// The files, in reading order:
//
//   - header.go and table.go determine the meaning of each column;
//   - columns.go builds the client's input vector from columns, words.go and counts.go from text;
//   - tail.go finds the scores, after which the model runs in plaintext;
//   - analyse.go classifies the operators before them: affine, curve, product or unsupported;
//   - matrices.go and curves.go recover coefficients by evaluating parts of the model;
//   - network.go defines the layers; fitted.go fits polynomials to the rows and evaluates them;
//   - parabola.go fits one quadratic per channel, which consumes one level;
//   - search.go chooses degrees, intervals and a parameter set, cheapest first;
//   - trees.go, edges.go and forest.go turn decision trees into layers, and walk.go lets clients
//     traverse them;
//   - explain.go reports how each operator was translated;
//   - draft.go, write.go and report.go write the output;
//   - layout.go, diagonals.go and spread.go write matrices that are too large for one line, such as
//     those of convolutions.
//
// # Caveats
//
// The output depends only on the input files and the options. It contains no row of the table: a
// number derived from the rows is either a bound with a margin or an aggregate of many rows.
package importer
