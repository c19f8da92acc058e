// Package signed defines the statements that the parties of a study sign, and their digests.
//
// Every replica verifies these signatures before it changes a study or moves its pay, and clients
// verify them again, because they do not trust the log. Every statement includes the digest of its
// study, which covers the cluster, so a signature is valid in one study only. The package parses no
// study file and reads no blob.
package signed
