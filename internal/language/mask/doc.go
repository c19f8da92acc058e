// Package mask lets a client have a node multiply a public matrix by vectors that the node cannot
// read, and check every product before it is used.
//
// The node holds a [Matrix]. The client reads the matrix once to make a [Key], which is much
// smaller, and keeps a [Stock] of one-time masks. There are two stateless calls:
//
//   - Prepare: the client encrypts [Batch] random masks r under Ring-LWE, and the node multiplies
//     them by the matrix W under encryption. The client checks and decrypts Wr, and keeps it.
//   - Multiply: the client sends x+r, and the node returns W(x+r). The client checks the answer and
//     subtracts Wr.
//
// The package does no I/O of its own. All messages have lengths that follow from the [Shape].
// DESIGN.md describes the scheme and the arguments for it.
package mask

import "errors"

var (
	// ErrShape is returned for a shape that is out of range, and for weights or vectors whose
	// length does not match the shape.
	ErrShape = errors.New("invalid matrix shape")
	// ErrLongRow is returned for a matrix with a row beyond [Shape.RowSquareMax].
	ErrLongRow = errors.New("a row of the matrix is too long for exact decryption")
	// ErrMessage is returned for a malformed request.
	ErrMessage = errors.New("malformed request")
	// ErrCheck is returned for a wrong answer. No part of the answer has been decrypted or used.
	ErrCheck = errors.New("the node's answer is not the product with the model's matrix")
	// ErrEmpty is returned when a stock has fewer masks than there are vectors.
	ErrEmpty = errors.New("too few masks are prepared")
	// ErrKey is returned for a stored key that is damaged, or that was made with another secret or
	// for another model or shape.
	ErrKey = errors.New("invalid check key")
)
