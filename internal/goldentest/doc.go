// Package goldentest compares test output with golden files, and defines the flag that updates
// them:
//
//	go test ./fhe/squeeze -update
//
// [Equal] is for text that describes the current code. Review the diff before you commit it.
//
// A sample of a released format must never change, because users have such files. Its test calls
// [Missing], which reports true only if the flag is set and the file does not exist.
//
// Only tests that import this package accept the flag; `make golden` finds them.
package goldentest
