// Package logcmd says which command of the log a signed call of the public API asks for, as far
// as the call alone decides that. The node proposes the command, the leader checks that the client
// asked for it, and the client itself signs it where every replica wants to know.
//
// # What it is not
//
// It does not know what a node finds out on its own, such as the Plans of a module, and decides
// about no permission.
package logcmd
