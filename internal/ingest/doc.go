// Package ingest reads what people bring: texts, tables and pictures, in the forms in which
// editors, spreadsheets and phones save them.
//
// [Text] is the one way from the bytes of a text file to a string. The same text gives the same
// string, whether it was saved with a byte order mark or without, in UTF-8 or UTF-16, with the line
// ends of Windows or Unix, with composed characters or with separate accents. What is no text is
// refused, with the cause and what to do.
//
// [ReadTable] makes a [Table] of a text with a comma, semicolon or tab between cells, [ReadObjects]
// of rows in JSON. Each cell knows its place. [Number] reads a cell as people write numbers, and
// refuses one that can be read in two ways unless [DecimalOf] others of the table tells which.
//
// [Picture] brings a PNG, JPEG or PGM file to the size that a Brain takes, and finds in it what is
// drawn or written.
//
// # Caveats
//
// All input is hostile. Text takes as much as callers hand in, and makes at most a few times as
// much of it; tables and pictures have bounds of their own. An error is an [*InputError] with the
// line and column, where there are any.
//
// # What it is not
//
// It knows no Brain and opens no file. Package hostcall reads requests with it, and package rows
// makes requests of tables and pictures.
package ingest
