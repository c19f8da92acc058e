// Package weights generates the model and the manifest of a transformer block of any size. The
// weights are pseudorandom, not trained, and the same on every machine. They are scaled so that the
// values inside the block are about as large as in a trained one, and stay within the intervals of
// its two polynomials.
package weights
