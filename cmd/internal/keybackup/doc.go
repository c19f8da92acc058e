// Package keybackup encrypts a secret key with a passphrase, for backups on untrusted storage.
//
// [Seal] creates a backup under a [Passphrase], and [Open] decrypts it. A backup is an armored file
// in the age format, so the age command can open it too.
//
// # Caveats
//
// Keys are opaque bytes to this package. Callers must zero them after use.
package keybackup
