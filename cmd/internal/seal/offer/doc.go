// Package offer has the signed file with which a vendor tells a buyer where its model is, and at
// what price. docs/FORMATS.md defines the file.
//
//	offer.go   the format and its signature
//	buyer.go   the checks against the buyer's identity and pins, and against the cluster
//
// Anybody can sign an offer, so a buyer trusts it no further than a name that it types for the
// first time. An offer supplies no limit and no option, and never replaces a pin.
//
// The package may use client and usage, and prints nothing.
package offer
