// Package importer makes Brains of trained models: it is what lies behind `cerberus brain import`.
//
// [Import] reads an ONNX file and a table of rows, finds out which part of the model the client
// does, which the node on encrypted numbers, and writes that as a recipe for the prebuilt guest.
// The way through the package:
//
//   - header.go and table.go find out what each column of the rows is;
//   - columns.go makes the client's vector of them, words.go and counts.go that of texts;
//   - tail.go finds the scores, behind which nothing is secret;
//   - analyse.go sorts what is before them: what is affine, a curve, a product, or cannot be done;
//   - matrices.go and curves.go find the numbers by evaluating parts of the model;
//   - network.go has the layers; fitted.go fits polynomials to the rows, and says what they answer;
//   - parabola.go fits a parabola for each channel, which takes one level;
//   - search.go chooses degrees, intervals and a parameter set, the cheapest first;
//   - trees.go, edges.go and forest.go make layers of trees, and walk.go lets clients walk them;
//   - explain.go shows what became of each operator;
//   - draft.go, write.go and report.go write it down;
//   - layout.go, diagonals.go and spread.go write matrices that are too large for one line, as
//     those of convolutions are.
//
// # Caveats
//
// What is written follows from the files and options alone. No row of the table is written: a
// number that follows from rows is a bound with room, or one of many that many rows made together.
//
// # What it is not
//
// It trains nothing, and knows the operators of a model only as far as package onnx says what kind
// each is.
package importer
