// Package benchfile defines the format of the files that `cerberus bench` and tools/peers record.
// A file holds the measurements of one area, with the machine and the date.
//
// [New] creates a [File], [Table.Add] adds a [Row], [Table.Print] prints the table and
// [Table.Write] saves it. [NewComparison] creates a table whose rows, of type [Operation], compare
// engines.
//
// The package measures nothing itself; callers supply the timings.
package benchfile
