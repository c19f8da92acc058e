// Package brainsrc reads the manifest and the weights that an author has, in the forms in which
// people and their programs write them, and makes the one form of them that a module takes.
//
// [Read] accepts whole numbers such as 4.0, bounds with a fraction, number types by the names that
// Python has for them, and weights as floating-point numbers. What it wrote otherwise than the
// author, it says in [Brain].Notes.
//
// # Caveats
//
// The result is the same on every machine: weights become integers by one exact multiplication and
// one rounding each, half to even.
//
// # What it is not
//
// It changes no number that a module's manifest can say as it is. Modules themselves are read by
// package abi, strictly.
package brainsrc
