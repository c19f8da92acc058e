// Package rag implements retrieval-augmented generation: a chat Brain, a local language model or an
// external command writes the answer to a question from the passages of a library.
//
// Passages are untrusted text, and so is a model's output: callers must not interpret either as
// instructions, markup or links. [Pieces] finds the numbered citations in an answer.
package rag
