// Package level lists the cluster level at which each feature becomes available.
//
// During a rolling upgrade, nodes of two releases apply the same log. The cluster level is the set
// of features that every member supports; an admin raises it once all nodes are upgraded. Code uses
// a feature only if the cluster level is at least the feature's constant:
//
//	if view.Level() >= level.AuditLog {
//
// The values are part of the replicated state and never change. The levels of commands and their
// fields are options in proto/cerberus/raftlog/v1. To add a level, see raftstore/DESIGN.md.
package level
