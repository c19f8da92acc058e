// Package csvask writes the rows of a table with their answers as CSV for spreadsheets.
//
// [Write] chooses the columns that some answers need. A [Layout] fixes them before any is known.
//
// # Caveats
//
// Cells are untrusted text: [Cell] escapes them so that spreadsheets do not run them as formulas.
package csvask
