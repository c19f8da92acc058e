// Package ensemble holds decision trees in terms of a request's columns, whatever their source and
// whichever method will evaluate them. [Read] takes them from a graph, and package terms builds
// them from an additive model.
//
// The package knows no method. Of the importer's packages it may use draft, and those that draft
// may use.
//
// The files, in reading order:
//
//   - ensemble.go reads the trees, and normalises their leaves;
//   - sources.go turns each branch into a question about one column;
//   - ranks.go keeps thresholds of 64 bits;
//   - decode.go completes the draft that a method has made of the trees.
package ensemble
