// Package draft holds the parts of making a Brain that all methods share. A method receives a
// [Job], and returns a [Draft]: a Brain that has not been written yet. It describes its results to
// this package only as [Scores].
//
// The package knows neither trees nor networks. Of the importer's packages it may use num, show,
// spec, graph, inputs, split, judge and report.
//
// The files, in reading order:
//
//   - job.go begins a draft and its manifest, and draft.go writes and builds it;
//   - scores.go decodes and reports the node's results, and integers.go rounds the integral ones;
//   - deploy.go chooses a budget of keys and a precision, for which program.go compiles the recipe;
//   - sealed.go seals a draft, sealed_block.go adds its Plan for a block of rows, and
//     sealed_costs.go and sealed_stated.go report its costs and its stated errors;
//   - twin.go answers requests as a client of the draft does, but without encryption.
package draft
