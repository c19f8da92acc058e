// Package membership makes a pool known to a cluster, and takes it out again. It owns the pool's
// key file, and the rules for its terms and its bond. Package worker does the pool's work.
//
// It may use client and host/identity, but not cli, and it prints nothing.
package membership
