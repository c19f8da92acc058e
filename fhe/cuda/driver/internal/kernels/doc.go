// Package kernels holds the source of the GPU kernels and the PTX that clang compiles from it.
//
// kernels.cu includes the headers: transform.h has the transform passes with the work fused before
// and after them, gadget.h the product with a key, arithmetic.h and modular.h the shared
// arithmetic, and curve.h the curve points of proofs. target.h lets the same source compile for a
// GPU and for the host. The PTX is committed in kernels.ptx.gz with the digest of its source; `make
// cuda` regenerates it.
package kernels
