// Package inputs reads the author's rows, and derives the part of a Brain that its client computes
// before it encrypts.
//
// [ReadTable] and [ReadAdditiveTable] return a [Table]. Its [Client] has a [Column] for each value
// that the model takes, and a [Slot] for each element of the encrypted vector. Every method reads
// the columns, and most replace the slots, so both are plain fields.
//
// The package knows no method. Of the importer's packages it may use num, show, spec and graph.
//
// The files, in reading order:
//
//   - columns.go has the client, with its columns and slots;
//   - table.go reads the rows, after header.go and assign.go have found the meaning of each column;
//     holdout.go divides them, omitted.go accounts for those that are not tested, and
//     training_rows.go reads a second table;
//   - additive.go reads the rows of an additive model, and tariff.go a table of bins, which can
//     share its workbook and its options with the rows;
//   - categories.go, vocabulary.go, missing.go and ranges.go decide which requests are answered;
//   - formula.go has the formulas that a client can compute, and engineered.go parses the author's;
//   - trace*.go turn the steps before the first weights into formulas, and front.go cuts them
//     from the graph; words.go, tokens.go, stop_words.go and counts.go do the same for text;
//   - secrets.go finds the formulas with trained parameters, and function.go lets a method compute
//     them on the node instead;
//   - encode.go, front_lines.go and ranks.go write the client's lines of the recipe, and about.go
//     the descriptions of its inputs;
//   - names.go lists the categories that a module publishes, and reason_names.go assigns the
//     columns to the author's reasons.
package inputs
