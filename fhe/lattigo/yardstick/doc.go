// Package yardstick is a benchmark baseline: it runs Lattigo's own ckks evaluator, so that
// benchmarks can compare an engine with it under the same parameters.
//
// [New] creates a [Yardstick] with its own keys and operands; each method runs one operation into
// preallocated memory. [Operations] pairs those methods with Plans that do the same.
//
// The operands encrypt zeros unless [Yardstick.SetOperands] replaces them, and [Yardstick.Result]
// lets a benchmark check the work that it timed. The package is not a test oracle; the tests of
// package fhe/lattigo compare bytes. Only benchmarks import it.
package yardstick
