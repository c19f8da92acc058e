// Package graph defines the network that a language Brain records.
//
// A [Builder] checks each node as the Brain's infer records it, and returns a [Graph]. A graph has
// no branches, so its cost follows from the number of slots alone. Package executor runs it.
//
// A value has one row of numbers for each slot, or a single row once it is pooled. A slot holds a
// token or is dead: a dead slot takes the same work, but attention and pooling ignore it.
package graph
