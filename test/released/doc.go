// Package released checks that the documented Go programs of every release still compile and run.
//
// testdata has an archive for each release, from tools/record-programs.sh. The tests lay its files
// over the repository with `go test -overlay`, so that no refactoring can edit them by accident.
package released
