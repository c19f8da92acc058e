// Package pytext classifies and lower-cases characters as Python 3 does, so that text is split as
// scikit-learn split it in training.
//
// The rules use the Unicode version of Go's package unicode. A Python with another version differs
// only in characters that one of them does not assign.
//
// The package is compiled into a WebAssembly guest: it must not import fmt, reflect or os.
package pytext
