// Package billing reads an account's billing records from a cluster: receipts, amounts of units,
// and monthly statements, whose totals it verifies.
package billing
