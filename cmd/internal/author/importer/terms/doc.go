// Package terms converts an additive model, such as a tariff or a scorecard, to decision trees.
// [Convert] returns them with a job, and package importer passes both to a method for trees.
//
// Of the importer's packages it may use ensemble, draft, and those that draft may use. It never
// uses exact or network.
//
// The files, in reading order:
//
//   - convert.go checks the model and the options, and evaluates the model on the rows;
//   - rows.go reads those rows, or generates them;
//   - trees.go turns each term into a tree;
//   - report.go describes the conversion.
package terms
