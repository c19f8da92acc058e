// Package csvask queries a Brain for each row of a table, and writes the rows with their answers as
// CSV for spreadsheets.
//
// [Ask] queries one row. If the Brain cannot read the row, the [Answer] gives the reason; an error
// means that the remaining rows would fail too. [Write] writes the table.
//
// # Caveats
//
// Cells are untrusted text: [Cell] escapes them so that spreadsheets do not run them as formulas.
package csvask
