// Package connection has what all users of one cluster share: the identity, the store, the calls to
// the nodes, and the pins that tie those to the cluster of first use.
//
// Package client asks Brains over a [Conn], and the packages for operators and vendors borrow it.
// This package knows no Brain, seal or library.
package connection
