// Package keybackup protects a secret key with a passphrase, for a backup that may lie anywhere.
//
// [Seal] makes the file under a [Passphrase], [Open] reads it. It is an armored file of the age
// format, so that age itself opens it, too.
//
// # Caveats
//
// Callers clear the keys. The package knows nothing of what a key is.
package keybackup
