// Package spec holds the terms in which a caller and the stages of an import talk to each other:
// the [Options], the values that their callbacks receive, and the refusals. Of the importer's
// packages it may use only num and show.
//
// The files, in reading order:
//
//   - options.go has the options, and check.go refuses those that contradict each other;
//   - files.go reads the files that they name;
//   - problems.go has [Problem], which names the cause of a refusal and its remedy;
//   - costs.go and operators.go have the arguments of [Options.Price] and [Options.Explain].
package spec
