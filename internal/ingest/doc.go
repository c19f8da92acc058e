// Package ingest parses user input: text and tables, in the formats that editors and spreadsheets
// save.
//
// [Text] decodes Unicode text files. It normalises them, so that the same text yields the
// same string with or without a byte order mark, in UTF-8 or UTF-16, with Windows or Unix line
// endings, and with composed or decomposed accents. Input that is not text is rejected with the
// cause and a fix. [Decode] also reads legacy encodings, and returns which one it used. It is the
// only detector of encodings in the product. [DecodeLines] applies it to a stream, line by line.
//
// [ReadTable] parses comma-, semicolon- or tab-separated text into a [Table], and [ReadObjects]
// does so for JSON rows. [Open] recognises these formats and xlsx workbooks by their content. Each
// cell records its position. [Number] parses a cell in the common number notations, and rejects an
// ambiguous one unless [InferDecimal] finds the decimal separator from other cells. [OpenRows],
// [OpenStream] and [OpenLines] return [Rows], which reads a file of any length row by row;
// ReadTable collects the same rows. [Table.LayoutWarnings] counts the lines that either has skipped
// or completed. [FindColumn] matches a name with a header.
//
// The package opens no files and is independent of Brains. Package hostcall uses it to read
// requests, and package rows to build requests from tables.
//
// # Caveats
//
// All input is untrusted. Text has no size limit of its own, and its output is at most a few times
// the size of its input; tables have their own limits. Errors are of type [*InputError], with the
// line and column where they apply.
package ingest
