// Package ckks hides rows from members by homomorphic encryption. It implements the three protocols
// of package exchange that a sealed module's faces describe: one row, a block, and a long block. It
// owns their choice of keys, the order of rows and controls, and encryption, upload and decryption.
// query.go encrypts and uploads a block, and open.go decrypts it. Public tasks share its [Encrypt].
//
// It never pays or retries, and runs no guest: a [Brain] encodes and decodes the rows. It may use
// the packages base, keyring, journal, exchange and codec.
package ckks
