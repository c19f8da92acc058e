// Package setups creates and loads the directories with a proving setup, in the one size that the
// program uses.
//
// It uses client and the proofs, and prints nothing.
package setups
