// Package billing reads what a cluster's books say of an account: receipts, amounts of units, and the
// statement of a month, whose sums it checks.
package billing
