// Package proofcase serialises a proof and its verification inputs into one file, so that another
// binary, on another platform, can time the verification. Package bench writes [Case] values, and
// the command jsverify reads them under js/wasm.
//
// The format is not for storage or exchange: writer and reader must come from the same build, and
// the file's contents are trusted. Package proofs/bundle defines the exchange format for
// attestations.
package proofcase
