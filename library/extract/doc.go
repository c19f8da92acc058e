// Package extract reads documents from directories and splits them into the passages of a
// collection.
//
// [Read] supports Markdown, plain text, HTML and the documentation in Go source. It reports each
// file that it cannot read, with the reason and a fix. The same files yield the same passages,
// regardless of the editor or machine that saved them.
//
// # Caveats
//
// Documents are untrusted: symbolic links that leave a directory are not followed, file sizes are
// limited, and control characters never reach passages. The content of passages is not checked.
//
// The package does not run scripts in pages, follow URLs or recognise text in images.
package extract
