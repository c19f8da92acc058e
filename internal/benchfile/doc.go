// Package benchfile is the form of the files in docs/benchmarks: what one area measured, on
// which machine and when.
//
// [New] begins a [File], [Table.Add] adds a [Row], [Table.Print] shows it to people and
// [Table.Write] records it; [NewComparison] begins one whose rows, [Operation], compare engines.
// README.md quotes rows, and package tools/internal/lint compares the quotes with the files.
//
// # What it is not
//
// It measures nothing: programs do, with clocks of their own.
package benchfile
