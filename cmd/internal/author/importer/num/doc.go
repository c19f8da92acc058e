// Package num holds the arithmetic that the stages of an import share. It knows no models, and uses
// only the standard library.
//
// The files, in reading order:
//
//   - scalars.go and vectors.go have functions of single numbers and of slices;
//   - floats.go moves thresholds between 32 and 64 bits;
//   - grid.go holds a row of numbers for each request;
//   - matrix.go and affine.go hold the weights of a layer. They map atoms, which are named vectors:
//     the client's vector, and the results of earlier layers;
//   - chance.go has the binomial distribution.
//
// A Brain must not depend on the machine that imports it. Throughout the importer, a product is
// therefore converted to float64 before it is added, so that the compiler cannot fuse the two.
package num
