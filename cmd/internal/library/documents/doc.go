// Package documents reads all kinds of documents that "cerberus library build" supports. It adds
// PDF to package extract, which thereby stays free of PDFium's 6 MB.
//
// PDFium runs as WebAssembly, without a file system, network or clock. Each file gets a new
// instance with limits on memory and time, so a hostile file can only spoil its own text.
//
// A PDF file has glyphs at positions rather than paragraphs. Lines, paragraphs, tables, exponents
// and running heads are inferred from those positions, and may be wrong for unusual layouts.
package documents
