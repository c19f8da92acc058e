// Package faults runs the cerberus program as operators do, one process a node, and breaks what
// is around it: disks, the network, the processes themselves. Clients work on meanwhile; what
// they were told must hold, whatever happened.
//
// Its parts are packages of their own: package disk for disks that fail, package lan for a
// network that is cut, package history for the judgement, package box, which keeps all that
// away from the machine. The tests here put them together. It is a Go module of its own, so
// that what it needs is no dependency of cerberus. "make test-faults" runs it.
//
// # Caveats
//
// It needs root, /dev/fuse and /dev/net/tun, and says so where they are missing. Times are
// printed, never judged.
package faults
