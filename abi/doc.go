// Package abi defines the contracts that all parts of cerberus share: digests and identifiers, the
// module manifest, the limits, the error codes and the table of host functions that a Brain's
// module may import.
//
// It imports only the standard library and compiles for every target, including wasip1, because
// guests, the host, the client and the state machine all depend on it.
//
// Start with [Functions] (the host function table, from which guest stubs, host registration and
// docs/ABI.md are generated), [Manifest] (a module's description of itself) and [Errno] (the closed
// list of error codes that a guest can see).
//
// # Caveats
//
// Nothing in this package carries user data. A [Handle] identifies a node of the Program under
// construction; it never gives access to data. Constants whose comment says "do not renumber" are
// part of the wire format or of a digest.
package abi
