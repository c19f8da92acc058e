// Package blobtest provides an in-memory file system for crash tests of a node's storage.
//
// A [Disk] implements the FS interface of host/blob and tracks which data is on stable storage.
// [Disk.Kill] simulates a process crash, which all written data survives. [Disk.PowerLoss]
// preserves synced data and, of the rest, anything that a real disk might have written: any prefix
// of the directory operations and any pages of the files. [Disk.DieAfter] triggers either after a
// given number of operations, so that a test can try every crash point.
//
// # Caveats
//
// Directory operations persist in order, as on a journaling file system. A rename is atomic: the
// file has exactly one of its two names. A Disk is slow, and has no links, owners or permissions.
package blobtest
