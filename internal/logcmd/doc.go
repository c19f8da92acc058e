// Package logcmd converts signed calls of the public API to raft log commands, as far as the call
// alone determines the command. The node proposes the command, the leader verifies that the client
// requested it, and the client signs it where every replica needs to verify that.
//
// The package does not fill in fields that the node computes, such as the Plans of a module, and
// does not check permissions.
package logcmd
