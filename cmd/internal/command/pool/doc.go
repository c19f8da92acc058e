// Package pool has the commands for workers and their pools: "pool", "mine", "validate" and "brain
// members". Package membership changes a pool's terms, and worker does its work.
//
// It may use cli and the packages that own its subject, but no other command package.
package pool
