// Package brainsrc parses an author's manifest and weights leniently, and converts them to the
// canonical form that a module requires.
//
// [Read] accepts integers written like 4.0, fractional bounds, Python's names for numeric types,
// and floating-point weights. It lists the changes it made in [Brain].Notes, and changes no number
// that a module's manifest can represent exactly. Modules themselves are parsed strictly, by
// package abi.
//
// Read refuses a model file that is evidently of another type than its tensors. It warns of bytes
// that belong to no tensor, and of repeated members in the manifest.
//
// # Caveats
//
// The result is the same on every machine: each weight is quantised with one exact multiplication
// and one rounding, half to even.
package brainsrc
