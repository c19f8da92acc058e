// Package compat finds changes to the public Go API that break programs written against a release.
//
// The directory api holds one archive per release, with the export data of every importable
// package. [Load] reads the current packages, and [Breaks] compares two versions with
// golang.org/x/exp/apidiff. It also compares the JSON names of struct fields, which apidiff
// ignores. A test in tools/internal/lint fails on each break that api/except.txt does not list.
//
// # Caveats
//
// The comparison covers types, not behaviour. Apidiff reports a type that moves to another package
// even if an alias stays behind, and any change to the value of a constant.
package compat
