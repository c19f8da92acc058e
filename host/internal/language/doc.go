// Package language computes the matrix products of language Brains on a node.
//
// A [Server] loads matrices and their hints on request, within a memory limit, and answers the
// calls of LanguageService.Talk. It learns about sessions, Brains and blobs only through its
// [Config]. [Model.Check] validates the weights when a Brain is registered.
//
// The data of a call exists only in memory, and no error quotes it.
//
// # Memory
//
// Weights and hints are long-lived and contain no pointers. On the Go heap they would let the
// garbage collector keep as much garbage again, so on Unix each matrix has a private memory mapping
// instead. A matrix is unmapped only when no call holds it, and no slice of it outlives a call.
package language
