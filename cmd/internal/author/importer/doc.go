// Package importer converts trained models into Brains. It implements `cerberus brain import`.
//
// [Import] is a compiler. It reads a model and a table of sample rows, splits the model into the
// parts that the client computes in plaintext and the part that the node computes on ciphertexts,
// and writes the result as a recipe for the prebuilt guest. It then runs that recipe on every row,
// refuses a Brain that does not answer as the model does, and reports on the rows that were held
// out.
//
// # Stages
//
// This package only chooses the format and the method, and calls the packages below it in turn:
//
//  1. A format reads the file, as a graph of operators or as an additive model.
//  2. The inputs are read. For a graph, inputs reads the rows, split finds the scores, and ensemble
//     any trees. For an additive model, terms does all three. judge then knows the answers that the
//     Brain should give, and all of this makes a [draft.Job].
//  3. A method turns the job into a [draft.Draft]: exact for sealed trees, and otherwise network.
//  4. examine checks the draft against the original.
//  5. The draft is written and built, and the caller gets its [report.Report].
//
// Each of those packages imports only earlier ones of this list: num, show, spec, graph, inputs,
// split, judge, report, draft, examine, ensemble. Then follow exact, network and terms, which never
// import each other. A caller also needs spec, for the options and the refusals, and report.
//
// The files, in reading order:
//
//   - importer.go runs the stages;
//   - formats.go has the table of formats;
//   - methods.go chooses the method, and falls back from exact trees to a grid;
//   - advice.go and offer.go try other options, so that a refusal can name some that work;
//   - kinds.go tells the kinds of trees apart, for benchmarks.
//
// # Adding a format
//
// Write a package beside pmml, in cmd/internal/author, with two functions:
//
//	func Detect(path string, head []byte) bool    // head has the file's first 4,096 bytes.
//	func Read(raw []byte) (*additive.Model, error)
//
// Both get the raw bytes, so they must skip a byte order mark and accept CRLF. A file that no row
// detects is read as ONNX.
//
// An [additive.Model] is a sum of terms, each of which is a small tree over some fields. It suits
// tariffs, scorecards, rules and linear models. Set its Source, Target, Intercepts and Parameters
// too; the report estimates from the last how many answers a copy of the model takes. Read must
// keep to [additive.FieldsMax] and [additive.LeavesMax], and the importer puts the file's name
// before its errors. Then add one row to the table in formats.go:
//
//	{detect: toy.Detect, terms: withoutOptions(toy.Read)},
//
// The first row that detects a file wins, so put yours before any that would claim its files: pmml
// takes every .xml file, and tariff every .txt and .csv file. `brain import` then accepts the
// format, with or without rows, public or sealed. formats_test.go is a complete example.
//
// For any other kind of model, return a graph. The function then has the signature of
// [onnx.ReadFile], and the row is {detect: toy.Detect, graph: toy.ReadFile}. It is simplest to
// write the model as ONNX in memory, and pass that to [onnx.Read]. A graph always needs rows.
//
// # Caveats
//
// The Brain depends only on the input files and the options, apart from the random bytes that end
// a sealed model, and contains no row of the table. A number derived from the rows is a bound with
// a margin or an aggregate of many rows, except that a column of integers that differ by less than
// 10 has its exact range. That is no guarantee of differential privacy.
//
// The report is written to the Brain's directory too. It has measured times, and its notes and
// errors can quote single cells of the table.
package importer
