// Package peak provides loops that run at the limits of one core, for benchmarks to time:
// [Arithmetic] issues independent vector instructions, and [Buffer.Read] loads memory in sequence.
//
// The loops exist for the AVX2 and IFMA paths of package fhe/native/kernel only.
package peak
