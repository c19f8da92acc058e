// Package input opens what a command asks about: a text, standard input, or a file that may be
// compressed, Parquet, a workbook or too long for memory.
//
// [Open] returns a [Source], and [ReadTable] reads its rows for a model. The package prints
// nothing. It may use client, usage, display, and the packages compressed, parquet and job beside
// it.
package input
