// Package setups creates and loads the directories with a proving setup, in the one size that the
// program uses. It also pins the setups that a client trusts.
//
// It uses client, the proofs, usage and userfile, and prints nothing.
package setups
