// Package weights converts the floating-point weights of a language model to the model file of a
// Brain.
//
// Matrices become rows8 tensors: one signed byte for each weight and one scale for each row. The
// masking scheme bounds the length of a row of bytes, so each row gets the smallest scale with
// which it fits both a byte and that bound. Other weights become 32-bit fixed-point numbers.
//
// The result depends only on the input: every sum has a fixed order and no operation is fused, so
// all machines produce the same digests.
package weights
