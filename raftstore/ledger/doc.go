// Package ledger implements the arithmetic of a cluster's units: shares, licence prices and
// calendar months. It uses exact integer arithmetic, so results are the same on every machine.
//
// It stores nothing; the balances are in package state.
package ledger
