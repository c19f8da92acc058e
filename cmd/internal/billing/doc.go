// Package billing owns the money of a cluster as a client sees it: amounts of units and terms of
// payment, receipts and their proofs, monthly statements and exports, and the corrections that an
// admin makes.
//
// It may use client and the readers of files, but not the gateway, which uses it. It prints
// nothing.
package billing
