// Package node has the commands that run a node: "node" for a cluster, and "dev" for development.
// Package devnode prepares the latter.
//
// It may use cli, host and the packages that own its subject, but no other command package.
package node
