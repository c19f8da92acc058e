// Package lists asks a sealed list whether it has a key.
//
// [Open] reads an edition's header. [Edition.Screen] has the members evaluate the blinded keys
// (screen.go), reads their rows (table.go), and records the evidence (record.go), which
// [VerifyScreenings] repeats offline.
package lists
