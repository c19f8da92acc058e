// Package csvask asks a Brain about the rows of a table, and writes the answers beside them as
// spreadsheets read them.
//
// [Ask] asks about one row. One that the Brain cannot read has an [Answer] that says why; an error
// means that the others cannot be asked about either. [Write] writes the table.
//
// # Caveats
//
// Cells are other people's text: [Cell] keeps spreadsheets from taking one for a formula.
package csvask
