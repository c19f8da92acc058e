// Package extract reads documents from directories and splits them into the passages of a
// collection.
//
// [Read] supports DOCX, Markdown, MDX, reStructuredText, HTML, plain text and the documentation in
// Go source, and [ReadWith] accepts an extractor for PDF. They report each file that they skip,
// with the reason and a fix. The same files yield the same passages, regardless of the editor or
// machine that saved them.
//
// Every client can read a whole library, so drafts, private comments and the files that git ignores
// are skipped by default. Inside a repository, git is run to find the user's global ignore file.
//
// # Caveats
//
// Documents are untrusted: symbolic links that leave a directory are not followed, the sizes of
// files and of their unpacked parts are limited, and control characters never reach passages. The
// content of passages is not checked.
//
// The package does not run scripts in pages, follow URLs or recognise text in images.
package extract
