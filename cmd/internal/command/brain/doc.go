// Package brain has "cerberus brain", with which an author creates, imports, builds and registers a
// Brain, and "cerberus brains", which lists what a cluster offers.
//
// It may use cli and the packages that own its subject, but no other command package.
package brain
