// Package lint checks the repository rules that golangci-lint cannot: the order of layers,
// forbidden indirect dependencies, Markdown links, the rationale of each dependency, and the
// freshness of generated code.
//
// [Load] reads the tree once, and each Check function returns the findings of one family of rules.
// The tests run every check on the repository, and on small trees that break each rule. Imports are
// checked separately for Linux, Windows, js/wasm and wasip1, because build constraints give each a
// different import graph.
//
// A further test compares the schemas' validation rules with those of the last release.
package lint
