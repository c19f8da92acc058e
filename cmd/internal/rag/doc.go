// Package rag has answers to questions written from the passages of a library, by a language
// model on this machine or by a program.
//
// Passages are other people's texts, and so is what a model makes of them: nobody who calls this
// package may take either for instructions, markup or links. [Pieces] finds the numbers by which an
// answer names its sources.
package rag
