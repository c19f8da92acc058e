// Package encoder turns the passages of a library and the questions to it into vectors, with a
// sentence encoder that `cerberus brain import` made.
//
// An encoder comes from a library's author and may be hostile, so none of its code runs. [Open]
// reads the description and the tokeniser table from the module, bounds their time and memory, and
// builds the graph that the module's guest would record. The vectors are the same on every machine.
// internal/language/executor/DESIGN.md has the details.
package encoder
