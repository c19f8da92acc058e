// Package squeeze is the compiler from a Program to a Plan: the exact list of RLWE-level steps with
// levels, scales, keys and encoded constants.
//
// [Compile] is the entry point; [Options] checks the Program against a manifest's outputs and
// disables passes. A Plan depends only on the Program, the model, the parameter set and the
// options. The compiler iterates over no map and uses no hardware floating point and no clock, so
// every node and client derives the same bytes. To compile a registered Brain, use the options that
// its manifest declares ([OptionsFor]).
//
// # Pipeline
//
//  0. With an [Allowance], lossy passes change the Program (loss.go): polynomials get lower degrees
//     (degree.go, [PassDegree]) and matrices lose diagonals (prune.go, [PassPrune]). Each change is
//     measured on the author's examples, in integer arithmetic (exact.go).
//  1. Equal nodes are shared (share.go), and factors are folded into constants (fold.go,
//     [PassFold]).
//  2. Nodes are lowered to primitive operations on single ciphertexts (lower.go, matvec.go,
//     polynomial.go, curves.go), which form a graph without levels (graph.go). split.go chooses the
//     step sizes ([PassSplit], [PassKeys]), and spread.go the arrangement of inputs.
//  3. Sums of products are rescaled and relinearised once (delay.go, [PassRescale],
//     [PassRelinearise]), and rotations are composed from others if there are fewer keys than
//     distances (keys.go).
//  4. Every operation gets the lowest level at which all results end at level 0, and every level
//     gets a scale (levels.go).
//  5. Rotations of one ciphertext share its decomposition (hoist.go, [PassHoist]), and rotations
//     that are summed share their final division (double.go, [PassDouble]).
//  6. Steps are emitted, scales are aligned where levels meet, and constants are encoded (emit.go).
//
// A version for which [Version.Many] holds compiles a Plan for many questions at once (many.go);
// only the positions of elements in the slots differ.
//
// [VersionCalc] (calc.go) adds rules for short formulas to these passes. Products with one number
// disappear into earlier constants (absorb.go), sums share their rotations (rotated_sum.go), and
// Chebyshev series are evaluated in a scaled basis, alone or in pairs (scaled_choice.go,
// scaled_series.go). Constants make up for the scales of different levels (own_scales.go).
//
// [VersionDiagonals] lowers maps that are given by their diagonals like matrices (diagonals.go).
// All such maps of one vector share their baby steps (stencil.go).
//
// [Count] reports the cost of a Plan, [Ablate] the saving of each lossless pass, and [AblateLossy]
// the saving and loss of the lossy passes. [Picture] draws a Plan.
//
// # Caveats
//
// Only the output bounds that a Program declares are checked against the modulus.
//
// An allowance holds for the examples. The effect of a lossy pass on a request that is unlike all
// of them is not measured.
package squeeze
