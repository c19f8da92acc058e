// Package known provides known-answer tests for engines: Plans with every kind of step, their
// operands, and the digests of the reference engine's results. A node runs them ([Check]) before it
// lets an engine serve a parameter set.
//
// The operands are uniform polynomials with edge-case residues, expanded from fixed seeds; so are
// the keys, because an engine cannot distinguish a key from noise. Plans are built explicitly with
// a [PlanBuilder]; they have no Program and compute nothing meaningful. Benchmarks use both.
//
// # Caveats
//
// A correct answer shows only that an engine matches the reference on these operands. The
// conformance suite, package fhe/fhetest, is much more thorough; it also regenerates the answers.
package known
