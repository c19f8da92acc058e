// Package seal defines the formats by which an author entrusts a secret to chosen nodes, the
// members of a seal. The secret is the key of a list or the model of a Brain.
//
// A [Record] names the members and their list or Brain. [Seal] encrypts the secret and the
// [Quotas] to the members and signs the record. [Parse] verifies a record, and [Signed.Open]
// decrypts its envelope with a member's [Key]. The envelope repeats every other field of the
// record, so that it is useless in any other seal.
//
// The package reads no clock and keeps no state: callers pass the time to [Record.Check], and
// remember authors, serials and counts themselves. docs/FORMATS.md describes the bytes.
package seal
