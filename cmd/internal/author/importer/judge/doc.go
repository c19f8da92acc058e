// Package judge decides which answers a Brain should give, and whether some answers are close
// enough to those. [New] also refuses a model that contradicts the evidence in its table, before a
// method spends time on it.
//
// The package knows no method and no recipe of the node. Of the importer's packages it may use num,
// show, spec, graph, inputs and split.
//
// The files, in reading order:
//
//   - judge.go names the labels or numbers, and answer.go writes the lines that answer them;
//   - reference.go takes the model's own answers from the file or the table;
//   - production.go compares those with the production system, and plausible.go and direction.go
//     with the table's targets;
//   - agreement.go measures a Brain's answers, and limits.go sets the limits that they must meet.
package judge
