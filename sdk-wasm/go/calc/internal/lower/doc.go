// Package lower turns the encrypted part of a formula into the steps of a Program, and bounds the
// distance between that Program and the formula.
//
// Linear operations emit nothing at first. Each encrypted number is a [form]: a weighted sum of the
// elements of registers. Only a product, a series or an output needs a register of its own, and
// then all pending sums, slices and constant factors become one matrix, which takes one level. A
// matrix of shifts is emitted as its diagonals, and a mean that all elements share as a sum.
//
// Each element of a register carries the range of its exact value, and a bound on how far rounded
// constants and fitted series have moved it. Encryption adds a further error, which the compiler
// bounds.
//
// # Secret tables
//
// A [weight] has a value and limits. For a public number they are the same, and for a secret one
// the limits follow from what the author has declared. Every decision, range and error here reads
// the limits alone. Values only ever reach [Result.Constants], which become the sealed model.
package lower
