// Package seller does a vendor's routine work on its cluster: it sets the terms of payment, checks
// roles, and renews seals under the lock that all commands of one home share.
//
// It uses client and billing, and prints nothing.
package seller
