// Package forecast tells an author what a Plan will cost to run and to attest, for the reports of
// package toolchain and of the importer.
//
// It connects toolchain with estimate and the proofs, so that toolchain needs neither of them. It
// prints nothing.
package forecast
