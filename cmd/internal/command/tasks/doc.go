// Package tasks has the commands about what a client has sent to a cluster: "tasks", "attestation"
// and "keys".
//
// It may use cli and the packages that own its subject, but no other command package.
package tasks
