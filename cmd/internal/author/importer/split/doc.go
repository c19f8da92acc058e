// Package split finds the scores of a graph: the last numbers that the node computes on
// ciphertexts. The operators after them become an [Ending], which the client computes in plaintext.
// A [View] holds the graph with these results, and its [Mapper] recovers the weights before the
// scores.
//
// The package evaluates the graph instead of interpreting each operator. It knows no method. Of the
// importer's packages it may use num, show, spec, graph and inputs.
//
// The files, in reading order:
//
//   - outputs.go chooses the outputs that a Brain reproduces;
//   - view.go evaluates the graph on the rows, and file_outputs.go does so independently of the
//     analysis, for the comparison;
//   - ending.go and threshold.go compute an answer from the scores;
//   - tail.go and tail_steps.go search for the ending, and tail_check.go verifies it;
//   - options.go refuses the options that do not suit the model, and pool.go replaces max pooling;
//   - mapper.go recovers matrices;
//   - explain.go describes the translation of each operator.
package split
