// Package follow is the Brain that does what a recipe says. It is compiled into the guest that
// every imported model has, and runs natively in tests.
//
// Each entry point reads the section of the recipe that it needs, once. Encode also resolves
// all names then, so that a further run in the same instance only reads its values and computes.
//
// # Caveats
//
// A recipe that fits its manifest is followed without a surprise: package pack checks that.
// Another one ends in an error or a panic, as with every Brain that has a mistake.
//
// The package must not import fmt, reflect or os, which would make the module much larger.
//
// # What it is not
//
// It has no weights: those are in the model.
package follow
