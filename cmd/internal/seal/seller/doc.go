// Package seller does a vendor's work on its cluster. It publishes, sells and renews seals, sets
// the terms of payment, and reconciles what the buyers have asked with what they have paid.
//
// Whoever changes a seal must hold the lock that all commands of one home share: see [WithLock].
//
// The package may use client, billing, cluster, offer and the readers of files, and prints nothing.
package seller
